package odradek.test;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** An odradek test-broker process. It exits when its standard input closes, and therefore with this JVM. */
final class Program {
    private static final int PATIENCE_MS = 90_000;
    private static String binary;

    final String bootstrap;
    final String registry;
    private final Process process;
    private final BufferedReader said;
    private final String control;

    Program(List<String> flags) {
        try {
            List<String> command = new ArrayList<>(List.of(binary(), "test-broker"));
            command.addAll(flags);
            process = new ProcessBuilder(command).redirectErrorStream(true).start();
            said = new BufferedReader(new InputStreamReader(process.getInputStream(), UTF_8));
            String line = said.readLine();
            if (line == null || !line.startsWith("{")) {
                throw new OdradekException("the broker failed to start: " + line + "\n" + end());
            }
            Map<?, ?> started = Json.read(line);
            bootstrap = (String) started.get("bootstrap");
            registry = (String) started.get("registry");
            control = (String) started.get("control");
        } catch (IOException e) {
            throw new OdradekException("the broker failed to start: " + e);
        }
    }

    /** Stops the process and returns its output. */
    String end() {
        try (said) {
            process.getOutputStream().close();
            String text = said.lines().collect(Collectors.joining("\n"));
            process.onExit().join();
            return text;
        } catch (IOException e) {
            process.destroyForcibly();
            return e.toString();
        }
    }

    Map<?, ?> ask(String verb, Map<String, Object> fields) {
        try {
            HttpURLConnection c = (HttpURLConnection) URI.create(control + "/" + verb).toURL()
                .openConnection(Proxy.NO_PROXY);
            byte[] body = Json.write(fields).getBytes(UTF_8);
            c.setDoOutput(true);
            c.setFixedLengthStreamingMode(body.length); // Otherwise the request may be sent twice.
            c.setReadTimeout(PATIENCE_MS);
            try (OutputStream out = c.getOutputStream()) {
                out.write(body);
            }
            int status = c.getResponseCode();
            try (InputStream in = status == 200 ? c.getInputStream() : c.getErrorStream()) {
                Map<?, ?> answer = Json.read(new String(in.readAllBytes(), UTF_8));
                if (status == 200) return answer;
                String why = (String) answer.get("error");
                throw status == 409 ? new OdradekException.NeedsFaults(why) : new OdradekException(why);
            }
        } catch (IOException e) {
            throw new OdradekException(verb + ": the broker is not responding: " + e);
        }
    }

    private static synchronized String binary() throws IOException {
        String named = System.getenv().getOrDefault("ODRADEKTEST_BINARY", "").strip();
        if (!named.isEmpty()) return named;
        if (binary == null) binary = unpack().toString();
        return binary;
    }

    /** Extracts the binary from its jar once, into the user's cache directory, under its checksum. */
    private static Path unpack() throws IOException {
        String os = System.getProperty("os.name").toLowerCase(Locale.ROOT);
        String platform = (os.startsWith("mac") ? "darwin" : os.startsWith("windows") ? "windows" : os)
            + "-" + System.getProperty("os.arch").replace("aarch64", "arm64").replace("x86_64", "amd64");
        String name = os.startsWith("windows") ? "odradek.exe" : "odradek";
        try (InputStream sum = Program.class.getResourceAsStream("/odradek/" + platform + "/sha256");
             InputStream bytes = Program.class.getResourceAsStream("/odradek/" + platform + "/" + name)) {
            if (sum == null) {
                throw new OdradekException("the binary for " + platform + " is not on the class path: add "
                    + "odradek:odradek-binary with that classifier, or set ODRADEKTEST_BINARY to its path");
            }
            Path dir = Path.of(System.getProperty("user.home"), ".cache", "odradek-test",
                new String(sum.readAllBytes(), UTF_8));
            Path path = dir.resolve(name);
            if (Files.isExecutable(path)) return path;
            Path aside;
            try {
                aside = Files.createTempFile(Files.createDirectories(dir), "odradek", ".new");
            } catch (IOException e) { // The user has no home directory.
                dir = Files.createTempDirectory("odradek-test");
                path = dir.resolve(name);
                aside = dir.resolve("new");
                dir.toFile().deleteOnExit();
                path.toFile().deleteOnExit();
            }
            Files.copy(bytes, aside, StandardCopyOption.REPLACE_EXISTING);
            aside.toFile().setExecutable(true);
            try {
                return Files.move(aside, path, StandardCopyOption.ATOMIC_MOVE);
            } catch (IOException e) { // On Windows, another JVM may have extracted it first and be running it.
                Files.delete(aside);
                return path;
            }
        }
    }
}
