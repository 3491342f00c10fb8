# Builds Odradek from a checkout. Homebrew installs formulas only from a tap, so create one:
#   brew tap-new "$USER/local" && cp odradek.rb "$(brew --repository "$USER/local")/Formula"
#   brew install "$USER/local/odradek"
class Odradek < Formula
  desc "Kafka-compatible broker in a single binary"
  url "CHECKOUT", using: :git, revision: "REVISION"
  version "VERSION"
  license "Apache-2.0"
  version_scheme 1 # sorts above the versions of the form 0.TIME.COMMIT

  depends_on "go" => :build

  def install
    ENV["CGO_ENABLED"] = "0"
    system "go", "build", *std_go_args(ldflags: "-s -w -X odradek/node/buildinfo.release=#{version}")
    generate_completions_from_executable(bin/"odradek", "completion")
    doc.install "CHANGELOG.md", "CONTRIBUTING.md", "LICENSE", "README.md", "SECURITY.md", "docs"
  end

  service do
    run [opt_bin/"odradek", "serve", "--data", var/"odradek"]
    keep_alive true
    log_path var/"log/odradek.log"
    error_log_path var/"log/odradek.log"
  end

  test do
    assert_match version.to_s, shell_output("#{bin}/odradek --version")
    IO.popen([bin/"odradek", "test-broker", "--topic", "greetings"].map(&:to_s), "r+") do |broker|
      bootstrap = JSON.parse(broker.gets).fetch("bootstrap")
      pipe_output("#{bin}/odradek produce greetings --bootstrap #{bootstrap}", "hello\n", 0)
      assert_equal "hello\n", shell_output("#{bin}/odradek consume greetings --bootstrap #{bootstrap}")
    end
  end
end
