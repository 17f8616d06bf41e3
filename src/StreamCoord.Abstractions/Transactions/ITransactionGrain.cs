using Orleans.Metadata;

namespace StreamCoord.Transactions;

/// <summary>
/// The coordinator of one transactional id. Key: the id. Expected errors are returned as <see cref="ErrorCode"/>; only a failed grain call
/// (silo shutdown, timeout) throws. Successful changes are durable.
/// </summary>
/// <remarks>All methods may run interleaved with each other, and two calls of one caller need not arrive in order.</remarks>
[Alias("StreamCoord.ITransactionGrain"), DefaultGrainType(GrainType)]
internal interface ITransactionGrain : IGrainWithStringKey
{
    /// <summary>The type of the per-silo grain that routes calls to the coordinator.</summary>
    const string GrainType = "transaction";

    /// <summary>
    /// Assigns the producer id and epoch. If a transaction is open, aborts it and returns <see cref="ErrorCode.ConcurrentTransactions"/>;
    /// the caller then retries.
    /// </summary>
    [Alias("InitProducer")]
    Task<ProducerReply> InitProducer(InitProducerRequest request);

    /// <summary>Atomically adds partitions to the transaction, or verifies that they are in it.</summary>
    [Alias("Enter")]
    Task<TransactionReply> Enter(EnterTransactionRequest request);

    /// <summary>
    /// Commits or aborts. The decision is final on return, and markers are written shortly after. Returns the producer id and epoch for the
    /// next transaction.
    /// </summary>
    [Alias("End")]
    Task<ProducerReply> End(EndTransactionRequest request);

    /// <summary>
    /// Delegates the open transaction's outcome to the znode tree (<see cref="TransactionVote"/>). Nothing more can be added to it, and
    /// <see cref="End"/> follows the tree's decision.
    /// </summary>
    [Alias("LeaveToTree")]
    Task<VoteReply> LeaveToTree(LeaveToTreeRequest request);

    /// <summary>Describes the transactional id.</summary>
    [Alias("Describe")]
    Task<TransactionDescription> Describe();

    /// <summary>
    /// Completes a prepared transaction, aborts a timed-out one, or expires an unused id. Called by the silo's maintenance; extra calls are
    /// harmless.
    /// </summary>
    [Alias("Maintain")]
    Task Maintain();
}

/// <summary>Lists transactional ids; served by every silo. Key: 0.</summary>
[Alias("StreamCoord.ITransactionCatalogueGrain")]
internal interface ITransactionCatalogueGrain : IGrainWithIntegerKey
{
    /// <summary>Describes all transactional ids in the cluster. The list is complete unless there is an error.</summary>
    [Alias("List")]
    Task<ListTransactionsReply> List();

    /// <summary>Lists the ids that this silo coordinates, for clients that query every broker.</summary>
    [Alias("ListOwn")]
    Task<ListTransactionsReply> ListOwn();
}
