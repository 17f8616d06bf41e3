namespace StreamCoord.Log.Recovery;

/// <summary>
/// Bounds the bytes that all logs together must read after a crash (ADR 0068). Above the budget, the logs with the most save a
/// <see cref="RecoveryPoint"/>. Thread-safe. Does nothing while the logs are within the budget.
/// </summary>
internal sealed class RecoveryBudget(long budgetBytes)
{
    /// <summary>Reading less takes no longer than opening the log. With the default budget, this is 128 KiB.</summary>
    private const int LogsPerBudgetMax = 2_048;

    private const int SavesAtOnce = 2;

    // Guards the three fields below. May be taken under a log's lock.
    private readonly Lock _lock = new();
    private Task _saving = Task.CompletedTask;
    private bool _isSaving;
    private bool _isStopped;

    // The sum of all logs. Updated atomically.
    private long _totalBytes;

    // Zero, unless the last round could not reach the budget. Then the next one waits until the total exceeds this. Volatile.
    private long _retryAboveBytes;

    /// <summary>The logs of the silo. Set once, before the first is opened.</summary>
    public Func<IEnumerable<PartitionLog>> Logs { get; set; } = () => [];

    public long TotalBytes => Volatile.Read(ref _totalBytes);

    /// <summary>Completes when the running round, if any, has ended.</summary>
    public Task Saving
    {
        get
        {
            lock (_lock)
            {
                return _saving;
            }
        }
    }

    private bool IsExceeded => TotalBytes > Math.Max(budgetBytes, Volatile.Read(ref _retryAboveBytes));

    /// <summary>Counts a change of one log's bytes. Does not block.</summary>
    public void Add(long sizeBytes)
    {
        Interlocked.Add(ref _totalBytes, sizeBytes);
        if (sizeBytes < 0)
        {
            Volatile.Write(ref _retryAboveBytes, 0);
        }
        if (IsExceeded)
        {
            lock (_lock)
            {
                (_saving, _isSaving) = _isSaving || _isStopped ? (_saving, _isSaving) : (Task.Run(SaveAsync), true);
            }
        }
    }

    /// <summary>Starts no further save, and waits for the running ones, which would open their logs again.</summary>
    public Task StopAsync()
    {
        lock (_lock)
        {
            _isStopped = true;
            return _saving;
        }
    }

    private async Task SaveAsync()
    {
        while (Continues())
        {
            bool hasSaved = false;
            foreach (PartitionLog[] logs in ChooseLargest().Chunk(SavesAtOnce).TakeWhile(_ => !Volatile.Read(ref _isStopped)))
            {
                hasSaved |= (
                    await Task.WhenAll(
                        logs.Select(log => new RecoveryPoint(log.Context, log.Settings, log.Positions, log.Files).TrySaveAsync())
                    )
                ).Contains(true);
            }
            Volatile.Write(ref _retryAboveBytes, hasSaved ? 0 : TotalBytes + (budgetBytes / 8));
        }
    }

    private bool Continues()
    {
        lock (_lock)
        {
            return _isSaving = !_isStopped && IsExceeded;
        }
    }

    // Goes well below the budget, so that the next write does not start another round.
    private List<PartitionLog> ChooseLargest()
    {
        List<PartitionLog> chosen = [];
        long excessBytes = TotalBytes - (budgetBytes / 4 * 3);
        foreach (
            (PartitionLog log, long sizeBytes) in Logs()
                .Select(log => (Log: log, SizeBytes: log.Files.RecoveryBytes))
                .Where(each => each.SizeBytes > budgetBytes / LogsPerBudgetMax)
                .OrderByDescending(each => each.SizeBytes)
                .TakeWhile(_ => excessBytes > 0)
        )
        {
            chosen.Add(log);
            excessBytes -= sizeBytes;
        }
        return chosen;
    }
}
