package odradek.test;

/** An active fault rule. */
public final class Rule {
    private final Program program;
    private final Object number;

    Rule(Program program, Object number) {
        this.program = program;
        this.number = number;
    }

    /** Returns how often the rule has fired. */
    public int hits() { return await(0); }

    /** Waits until the rule has fired the given number of times, and returns the count. */
    public int await(int hits) {
        return ((Long) program.ask("hits", Json.object("rule", number, "least", hits)).get("hits")).intValue();
    }

    public void remove() { program.ask("remove", Json.object("rule", number)); }
}
