namespace StreamCoord.ZNodes.Copies;

/// <summary>Adds the znodes of another tree exactly as they are. Thread-safe.</summary>
internal interface ITreeImporter
{
    /// <summary>Imports all znodes or none, and never changes the data or ACL of an existing one. Durable on completion.</summary>
    /// <param name="caller">Needs the permission to create the topmost znodes.</param>
    /// <param name="sourceZxid">The source's newest transaction. This tree's zxids continue above it.</param>
    /// <param name="znodes">The znodes, each before its children. An exception cancels the import.</param>
    /// <param name="isDryRun">Whether to check the znodes without writing.</param>
    /// <exception cref="CopyRefusedException">Nothing was imported, unless the error is ConnectionLoss.</exception>
    Task<ImportOutcome> ImportAsync(ZNodeCaller caller, Zxid sourceZxid, IAsyncEnumerable<WholeZNode> znodes, bool isDryRun);
}

/// <summary>What an import has written, or would write.</summary>
/// <param name="Count">The number of znodes.</param>
/// <param name="DataBytes">The size of their data.</param>
/// <param name="Reserved">The subtrees that were left out, because the service uses their paths.</param>
/// <param name="Shared">The znodes that the service shares with applications. They keep their data and ACL, and gain children.</param>
/// <param name="Zxid">This tree's zxid afterwards.</param>
internal sealed record ImportOutcome(long Count, long DataBytes, IReadOnlyList<string> Reserved, IReadOnlyList<string> Shared, Zxid Zxid);

/// <summary>A copy of znodes cannot continue.</summary>
internal sealed class CopyRefusedException(ZNodeError error, string message) : Exception(message)
{
    /// <summary>The kind of failure.</summary>
    public ZNodeError Error => error;
}
