using StreamCoord.Log.Producers;

namespace StreamCoord.Log.Appending;

/// <summary>The leader epoch in which a log accepts appends, and the appends that wait to be committed.</summary>
/// <remarks><see cref="Begin"/>, <see cref="Suspend"/> and <see cref="Observe"/> require the log's lock. The rest is thread-safe.</remarks>
internal sealed class LogTerm(LogSettings settings)
{
    // Makes Begin and End update Epoch and Uncommitted together. Held briefly, on any thread; taken after the log's lock.
    private readonly Lock _gate = new();

    // The value of Epoch. Set under both the log's lock and _gate; reset to Unknown under either.
    private volatile int _epoch = LeaderEpoch.Unknown.Value;

    // The value of LastEpoch; only Correct lowers it. Written under the log's lock.
    private volatile int _lastEpoch = LeaderEpoch.Unknown.Value;

    /// <summary>The epoch in which appends are accepted, or <see cref="LeaderEpoch.Unknown"/>.</summary>
    public LeaderEpoch Epoch => new(_epoch);

    /// <summary>The highest epoch ever stored or started in the log.</summary>
    public LeaderEpoch LastEpoch => new(_lastEpoch);

    public bool NeedsEpoch => Epoch == LeaderEpoch.Unknown;

    public TransactionAdmission Transactions { get; } = new();

    public UncommittedAppends Uncommitted { get; } = new();

    /// <summary>Starts accepting appends in an epoch.</summary>
    public void Begin(LeaderEpoch epoch)
    {
        Invariant.Holds(epoch > LastEpoch);
        _lastEpoch = epoch.Value;
        lock (_gate)
        {
            _epoch = epoch.Value;
            Uncommitted.BeginEpoch();
        }
    }

    /// <summary>Stops accepting appends. Those already written may still be committed.</summary>
    public void Suspend()
    {
        if (_epoch != LeaderEpoch.Unknown.Value)
        {
            _epoch = LeaderEpoch.Unknown.Value;
            // Pairs with a reader that registers for the end and then checks the epoch.
            Interlocked.MemoryBarrier();
            settings.Owner?.OnEpochEnded();
        }
    }

    /// <summary>Stops accepting appends and rejects the uncommitted ones.</summary>
    public void End(ErrorCode error, string message)
    {
        lock (_gate)
        {
            Suspend();
            Uncommitted.EndTerm(error, message);
        }
    }

    /// <summary>Replaces a recovered epoch that was corrupt. Requires the log's lock.</summary>
    public void Correct(LeaderEpoch epoch) => _lastEpoch = epoch.Value;

    /// <summary>Records an epoch found in replicated or recovered batches.</summary>
    public void Observe(LeaderEpoch epoch) => _lastEpoch = Math.Max(_lastEpoch, epoch.Value);
}
