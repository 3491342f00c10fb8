package odradek.test;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/** Selects the requests for a fault rule. Calling an action, a method that returns a Rule, activates it. */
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
    /** Starts the rule at the nth matching request, counted from 1. */
    public Selector from(int n) { return with("from", n); }
    public Selector times(int n) { return with("times", n); }
    public Selector once() { return times(1); }
    /** Keeps the rule active until it is removed. This is the default. */
    public Selector always() { return with("times", null); }
    /** Lets the test pass even if the rule never fires. */
    public Selector optional() { return with("optional", true); }

    /** Responds with an error, given by Kafka's name or code, without executing the request. */
    public Rule error(String code) { return with("code", code).add("error"); }
    /** Executes the request and delays its response. */
    public Rule delay(Duration time) { return with("ms", time.toMillis()).add("delay"); }
    /** Executes the request and returns a throttle time to the client. */
    public Rule throttle(Duration time) { return with("ms", time.toMillis()).add("throttle"); }
    /** Drops the request and stops responding on its connection. */
    public Rule loseRequest() { return add("loseRequest"); }
    /** Executes the request and closes the connection instead of responding. */
    public Rule loseAnswer() { return add("loseAnswer"); }
    /** Closes the connection without executing the request. */
    public Rule close() { return add("close"); }
    /** Only counts the matching requests. */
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
