package odradek.test;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/** Requests that a rule is to strike. It stands once an action is called: a method that returns a Rule. */
public final class Selector {
    private final Program program;
    private final Map<String, Object> fields;

    Selector(Program program, Map<String, Object> fields) {
        this.program = program;
        this.fields = fields;
    }

    public Selector topic(String name) { return with("topic", name); }
    public Selector partition(int number) { return with("partition", number); }
    public Selector group(String id) { return with("group", id); }
    public Selector clientId(String id) { return with("clientId", id); }
    public Selector node(int id) { return with("node", id); }
    /** The rule begins with the nth request that it selects; the first is 1. */
    public Selector from(int n) { return with("from", n); }
    public Selector times(int n) { return with("times", n); }
    public Selector once() { return times(1); }
    /** The rule strikes until it is removed. That is so unless something else is said. */
    public Selector always() { return with("times", null); }
    /** The test may pass though the rule never strikes. */
    public Selector optional() { return with("optional", true); }

    /** Nothing is done, and the answer is an error, by Kafka's name or number. */
    public Rule error(String code) { return with("code", code).add("error"); }
    /** The request is done, and its answer comes late. */
    public Rule delay(Duration time) { return with("ms", time.toMillis()).add("delay"); }
    /** The request is done, and the client is told to pause. */
    public Rule throttle(Duration time) { return with("ms", time.toMillis()).add("throttle"); }
    /** Nothing is done, and the connection falls silent. */
    public Rule loseRequest() { return add("loseRequest"); }
    /** The request is done, and the connection closes in place of the answer. */
    public Rule loseAnswer() { return add("loseAnswer"); }
    /** Nothing is done, and the connection closes. */
    public Rule close() { return add("close"); }
    /** Requests are only counted. */
    public Rule count() { return add("count"); }

    private Selector with(String name, Object value) {
        Map<String, Object> more = new LinkedHashMap<>(fields);
        more.put(name, value);
        return new Selector(program, more);
    }

    private Rule add(String action) {
        return new Rule(program, program.ask("on", with("action", action).fields).get("rule"));
    }
}
