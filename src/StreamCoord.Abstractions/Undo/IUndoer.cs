using StreamCoord.Events;
using StreamCoord.ZNodes;

namespace StreamCoord.Undo;

/// <summary>
/// Undoes one kind of change. Fails with <see cref="OperationRefusedException"/>, or with <see cref="IOException"/> if a retry may help. It
/// applies the ACLs of znodes, and the caller checks all other permissions. Thread-safe.
/// </summary>
internal interface IUndoer
{
    /// <summary>One of <see cref="SubjectKinds"/>. The ids of its changes begin with the same letter.</summary>
    string Kind { get; }

    /// <summary>Says what the last list has left out because it was too long, or null.</summary>
    string? Omission => null;

    Task<IReadOnlyList<Mistake>> ListAsync(ZNodeCaller caller, CancellationToken stop);

    /// <summary>Returns a list that has the change with an id, or those that have removed a znode's path. It may have others too.</summary>
    Task<IReadOnlyList<Mistake>> SearchAsync(string sought, ZNodeCaller caller, CancellationToken stop) => ListAsync(caller, stop);

    /// <summary>Works out an undo without changing anything. A topic or a subtree can get a new name.</summary>
    Task<PreparedUndo> PrepareAsync(Mistake mistake, string? newName, ZNodeCaller caller, CancellationToken stop);

    /// <summary>Deletes what is kept for an undo.</summary>
    Task PurgeAsync(Mistake mistake) =>
        throw new OperationRefusedException(
            ErrorCode.InvalidRequest,
            $"Only a topic can be purged. The history of a {Kind} expires by itself."
        );
}

/// <summary>A change that can be undone. Immutable.</summary>
/// <param name="Id">The same on every silo.</param>
/// <param name="Name">The topic, the group or the topmost znode.</param>
/// <param name="Description">What was done, such as "Deleted topic orders".</param>
/// <param name="AtMs">When it was done.</param>
/// <param name="UntilMs">When it expires.</param>
/// <param name="By">Null if the audit does not say.</param>
internal sealed record Mistake(string Id, string Name, string Description, long AtMs, long UntilMs, Origin? By)
{
    /// <summary>The topics whose records or offsets would return.</summary>
    public IReadOnlyList<string> Topics { get; init; } = [];

    /// <summary>If set, the caller wants only the znodes that were deleted from this time on.</summary>
    public long? SinceMs { get; init; }
}

/// <summary>An undo that is ready to run.</summary>
/// <param name="Name">The name under which the topic, the group or the znode returns.</param>
/// <param name="Effects">What will happen, in sentences.</param>
/// <param name="RunAsync">Does it.</param>
internal sealed record PreparedUndo(string Name, IReadOnlyList<string> Effects, Func<Task> RunAsync)
{
    /// <summary>Describes the newer state that it would replace, if there is any.</summary>
    public string? Overwrites { get; init; }
}
