using StreamCoord.ZNodes;

namespace StreamCoord.Transactions;

/// <summary>
/// Decides a transaction that was delegated to the znode tree: the first to create the vote znode wins. A producer creates it in a multi,
/// to commit its records atomically with its znode changes. The coordinator creates it if it needs the outcome first. The path is given
/// only to the producer, and the znode is read-only.
/// </summary>
internal static class TransactionVote
{
    private static readonly byte[] AgainstData = "abort"u8.ToArray();

    /// <summary>The operation that votes to commit.</summary>
    public static CreateOperation For(string path) => new(path, null, AclEntry.ReadOnly);

    /// <summary>The operation that votes to abort.</summary>
    public static CreateOperation Against(string path) => new(path, AgainstData, AclEntry.ReadOnly);

    /// <summary>Whether the znode's data is a vote to commit.</summary>
    public static bool IsFor(ReadOnlyMemory<byte>? data) => data is null;
}
