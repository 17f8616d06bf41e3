using StreamCoord.ZNodes;

namespace StreamCoord.TestSupport.Histories;

/// <summary>What the client of one ZooKeeper session has sent and seen. The times of all sessions come from one clock.</summary>
internal sealed class SessionHistory(string client, SessionId id)
{
    public SessionId Id => id;

    /// <summary>Whether the client sets its watches again when it reconnects.</summary>
    public bool RestoresWatches { get; init; } = true;

    /// <summary>In the order in which they were sent.</summary>
    public List<Call> Calls { get; } = [];

    /// <summary>In the order in which they arrived.</summary>
    public List<Message> Received { get; } = [];

    /// <summary>The times during which the client has taken itself for connected.</summary>
    public List<Period> Connections { get; } = [];

    public List<HeldLock> Locks { get; } = [];

    public IEnumerable<Reply> Replies => Received.OfType<Reply>();

    public override string ToString() => $"{client} ({id})";
}

/// <summary>A time span, which is open until its end is set.</summary>
internal sealed class Period(double fromMs)
{
    public double FromMs => fromMs;

    public double UntilMs { get; set; } = double.PositiveInfinity;
}

/// <summary>The time during which a client has relied on a lock or on its leadership. The token is its znode's czxid.</summary>
internal sealed record HeldLock(string Path, Zxid Token, Period Period);

/// <summary>A reply or an event. <c>Connection</c> is an index of <see cref="SessionHistory.Connections"/>.</summary>
internal abstract record Message(int Connection, double AtMs);

/// <summary>A reply has a result for each step, or none if it is an error.</summary>
internal sealed record Reply(Call Call, double AtMs, Zxid Zxid, ZNodeError Error, IReadOnlyList<StepResult> Results)
    : Message(Call.Connection, AtMs)
{
    public bool IsOk => Error == ZNodeError.Ok;

    public override string ToString() => $"{Call} returned {Error} with zxid {Zxid}";
}

/// <summary>The zxid is null if the server has not sent one.</summary>
internal sealed record Notification(int Connection, double AtMs, WatchEventType Type, string Path, Zxid? Zxid) : Message(Connection, AtMs)
{
    public override string ToString() => FormattableString.Invariant($"the event {Type} of {Path} at {AtMs / 1_000:F3} s");
}

/// <summary>The path is that of a created znode. The other values are null unless the operation returns them.</summary>
internal sealed record StepResult(
    string? Path = null,
    ZNodeStat? Stat = null,
    string? Value = null,
    IReadOnlyList<string>? Children = null
);
