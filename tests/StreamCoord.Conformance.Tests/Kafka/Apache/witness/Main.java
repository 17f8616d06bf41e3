package witness;

/** Runs one scenario and prints what it observed, for the calling test to check. Arguments: scenario, servers, topic, its own. */
public final class Main {
    private Main() {
    }

    public static void main(String[] arguments) {
        try {
            run(arguments[0], new Clients(arguments[1], arguments[2]), arguments.length > 3 ? arguments[3] : "");
        } catch (Throwable failure) {
            // A client that is still open would keep the process alive.
            failure.printStackTrace();
            System.exit(1);
        }
    }

    private static void run(String scenario, Clients clients, String argument) throws Exception {
        switch (scenario) {
            case "compressions" -> Producing.compressions(clients);
            case "transactions" -> Producing.transactions(clients);
            case "resuming" -> Resuming.commitElsewhere(clients);
            case "fencing" -> Producing.fencing(clients);
            case "offsets-in-transactions" -> Producing.offsetsInTransactions(clients);
            case "stale-conditions" -> Producing.staleConditions(clients);
            case "send" -> Producing.send(clients, argument);
            case "dump" -> Consuming.dump(clients, argument);
            case "take-four" -> Consuming.takeFour(clients, argument);
            case "rebalance" -> Consuming.rebalance(clients, argument);
            case "acknowledge" -> Sharing.acknowledge(clients);
            case "delivery-limit" -> Sharing.deliveryLimit(clients);
            case "two-workers" -> Sharing.twoWorkers(clients);
            case "changing-workers" -> Sharing.changingWorkers(clients);
            case "one-key" -> Sharing.oneKey(clients);
            default -> throw new IllegalArgumentException("There is no scenario '" + scenario + "'.");
        }
    }
}
