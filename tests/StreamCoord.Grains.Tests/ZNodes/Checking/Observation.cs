using StreamCoord.TestSupport;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tests.ZNodes.Checking;

/// <summary>One request and its reply, with the interval of real time that it took.</summary>
/// <param name="Client">The client that sent the request.</param>
/// <param name="Caller">The identity that the client used.</param>
/// <param name="Operation">The request.</param>
/// <param name="Reply">The reply.</param>
/// <param name="Began">A time before the request was sent.</param>
/// <param name="Ended">A time after the reply arrived.</param>
/// <param name="IsBarred">
/// True for a read that followed a sync within the interval, or that ran where all earlier writes are known to be applied.
/// </param>
internal sealed record Observation(
    int Client,
    ZNodeCaller Caller,
    ZNodeOperation Operation,
    ZNodeReply Reply,
    long Began,
    long Ended,
    bool IsBarred
)
{
    public bool IsWrite => Operation is WriteOperation;

    public bool Changed => IsWrite && Reply.IsOk;

    /// <summary>True if the client does not know whether the request was applied.</summary>
    public bool IsUnknown => Reply.Error == ZNodeError.ConnectionLoss;
}

/// <summary>The clients' requests and replies, timed by a strictly increasing logical clock. Thread-safe.</summary>
internal sealed class History
{
    private readonly List<Observation> _observations = [];
    private readonly Lock _lock = new();
    private long _now;

    public IReadOnlyList<Observation> Observations => _observations;

    public long Now() => Interlocked.Increment(ref _now);

    public async Task<ZNodeReply> ObserveAsync(
        int client,
        ZNodeCaller caller,
        ZNodeOperation operation,
        bool isBarred,
        Func<Task<ZNodeReply>> run
    )
    {
        long began = Now();
        ZNodeReply reply;
        try
        {
            reply = await run().WaitAsync(RealTime.Limit(seconds: 60));
        }
        catch (Exception exception) when (exception is not TimeoutException)
        {
            // The silo was killed during the request, or its sequencer could not start a term.
            reply = ZNodeReply.Refused(ZNodeError.ConnectionLoss, exception.Message);
        }
        var observation = new Observation(client, caller, operation, reply, began, Now(), isBarred);
        lock (_lock)
        {
            _observations.Add(observation);
        }
        return reply;
    }
}
