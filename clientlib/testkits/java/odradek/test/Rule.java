package odradek.test;

/** A rule that stands. */
public final class Rule {
    private final Program program;
    private final Object number;

    Rule(Program program, Object number) {
        this.program = program;
        this.number = number;
    }

    /** How often it has struck. */
    public int hits() { return await(0); }

    /** Its hits, once they are so many. */
    public int await(int hits) {
        return ((Long) program.ask("hits", Json.object("rule", number, "least", hits)).get("hits")).intValue();
    }

    public void remove() { program.ask("remove", Json.object("rule", number)); }
}
