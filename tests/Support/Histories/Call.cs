namespace StreamCoord.TestSupport.Histories;

internal enum StepKind
{
    Create,
    Delete,
    SetData,
    Check,
    Exists,
    GetData,
    GetChildren,
    Sync,
    AddWatch,
    Close,
}

/// <summary>One operation. No two steps of a history may write the same value, so a value that is read names its write.</summary>
internal sealed record Step(StepKind Kind, string Path, string? Value = null)
{
    public const int AnyVersion = -1;

    public int Version { get; init; } = AnyVersion;

    public bool IsEphemeral { get; init; }

    public bool IsSequential { get; init; }

    /// <summary>Whether a read sets a one-time watch.</summary>
    public bool Watches { get; init; }

    /// <summary>Whether a persistent watch covers the subtree.</summary>
    public bool IsRecursive { get; init; }

    public override string ToString() => $"{Kind} {Path}{(Value is null ? "" : $" '{Value}'")}";
}

/// <summary>A request that was sent. With several steps, it is a multi.</summary>
internal sealed class Call(SessionHistory session, int connection, double startMs, IReadOnlyList<Step> steps)
{
    public SessionHistory Session => session;

    public int Connection => connection;

    public double StartMs => startMs;

    public IReadOnlyList<Step> Steps => steps;

    /// <summary>Null if the connection was lost, so that the outcome is unknown.</summary>
    public Reply? Reply { get; set; }

    public bool IsWrite => steps[0].Kind is StepKind.Create or StepKind.Delete or StepKind.SetData or StepKind.Check or StepKind.Close;

    /// <summary>True if the call passes through the leader, and so follows everything that any client has seen before it began.</summary>
    public bool IsLinearizable => IsWrite || steps[0].Kind == StepKind.Sync;

    public override string ToString() =>
        FormattableString.Invariant($"[{string.Join(", ", steps)}] of {session} at {startMs / 1_000:F3} s");
}
