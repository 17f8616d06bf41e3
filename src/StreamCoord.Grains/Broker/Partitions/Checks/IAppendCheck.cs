using StreamCoord.Grains.Replicas;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Partitions.Checks;

/// <summary>A rule that a topic sets for the appends of clients. Listed in <see cref="AppendChecks"/>. Thread-safe.</summary>
internal interface IAppendCheck
{
    /// <summary>Called for every append, so it must be cheap.</summary>
    bool AppliesTo(string topic, TopicSettings config);

    /// <summary>Checks an append when it arrives, on the caller's thread. It must not block.</summary>
    Verdict Check(ClientAppend append);

    /// <summary>
    /// An optional shortcut that checks the records while the log validates them. It is tried if no other check applies and no append
    /// waits. Returns null, with nothing appended, if <see cref="Check"/> must decide.
    /// </summary>
    Task<AppendReply>? TryAppend(ClientAppend append) => null;
}

/// <summary>The result of a check. The default value accepts the append.</summary>
/// <param name="Refusal">Set if the append is refused at once.</param>
/// <param name="InTurn">
/// Set if the check decides later. It runs once all earlier appends have entered the log, and returns a refusal or null.
/// </param>
/// <param name="Held">Disposed when the append has its reply. Only the last check may set it.</param>
internal readonly record struct Verdict(
    AppendReply? Refusal = null,
    Func<ValueTask<AppendReply?>>? InTurn = null,
    IDisposable? Held = null
);
