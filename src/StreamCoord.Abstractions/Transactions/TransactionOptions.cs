using StreamCoord.Configuration;

namespace StreamCoord.Transactions;

/// <summary>Limits and timeouts for transactions. The defaults are Kafka's.</summary>
internal sealed class TransactionOptions
{
    /// <summary>
    /// The partition count of <c>__transaction_state</c> in a new cluster. Default 50, as Kafka's
    /// <c>transaction.state.log.num.partitions</c>.
    /// </summary>
    [Option("Transactions:StatePartitions", min: 1, max: 1_000)]
    public int StatePartitions { get; init; } = 50;

    /// <summary>
    /// The maximum transaction timeout. Default 15 min, as Kafka's <c>transaction.max.timeout.ms</c>. An open transaction blocks
    /// <c>read_committed</c> consumers.
    /// </summary>
    [Option("Transactions:TimeoutMsMax", min: 1)]
    public int TimeoutMsMax { get; init; } = 900_000;

    /// <summary>
    /// How often timed-out transactions are aborted. Default 10 s, as Kafka's
    /// <c>transaction.abort.timed.out.transaction.cleanup.interval.ms</c>.
    /// </summary>
    [Option("Transactions:CheckIntervalMs", min: 1)]
    public int CheckIntervalMs { get; init; } = 10_000;

    /// <summary>How long an unused transactional id is kept. Default 7 days, as Kafka's <c>transactional.id.expiration.ms</c>.</summary>
    [Option("Transactions:IdExpirationMs", min: 1)]
    public long IdExpirationMs { get; init; } = 604_800_000;

    /// <summary>
    /// How long a request waits for the previous transaction before failing with CONCURRENT_TRANSACTIONS. Default 1 s: markers are written
    /// within milliseconds, while a client would back off before retrying.
    /// </summary>
    internal int SettleWaitMs { get; init; } = 1_000;

    /// <summary>How long a request waits before failing with COORDINATOR_LOAD_IN_PROGRESS. Default 5 s.</summary>
    internal int LoadWaitMs { get; init; } = 5_000;
}
