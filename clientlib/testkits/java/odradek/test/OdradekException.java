package odradek.test;

/** An operation on the test broker failed. */
public class OdradekException extends RuntimeException {
    private static final long serialVersionUID = 1;

    OdradekException(String why) {
        super(why);
    }

    /** ODRADEKTEST_BOOTSTRAP selects an external broker, which does not support fault injection. */
    public static final class NeedsFaults extends OdradekException {
        private static final long serialVersionUID = 1;

        NeedsFaults(String why) {
            super(why);
        }
    }
}
