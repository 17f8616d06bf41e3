namespace StreamCoord.Log.Maintenance;

/// <summary>
/// Keeps a silo's retention and compaction away from the records that running backups have yet to copy. A pause covers all logs at first,
/// and the backup narrows it as it advances. It expires unless the backup extends it. Thread-safe.
/// </summary>
public sealed class MaintenancePause(TimeProvider time)
{
    private readonly Lock _lock = new();

    // Guarded by _lock.
    private readonly Dictionary<Guid, Pause> _pauses = [];

    /// <summary>True while maintenance is paused for any log.</summary>
    public bool IsOn
    {
        get
        {
            lock (_lock)
            {
                return InForce.Any();
            }
        }
    }

    private long NowMs => (long)time.GetElapsedTime(0).TotalMilliseconds;

    private IEnumerable<Pause> InForce => _pauses.Values.Where(pause => NowMs < pause.UntilMs && !pause.IsBroken);

    /// <summary>Starts or extends a backup's pause.</summary>
    public void Extend(Guid backup, TimeSpan duration)
    {
        lock (_lock)
        {
            Renew(backup, duration);
        }
    }

    /// <summary>
    /// Extends a backup's pause for the records that it still needs. From now on, retention breaks the pause if the disk is full.
    /// </summary>
    /// <param name="backup">The backup.</param>
    /// <param name="duration">The time after which the pause expires.</param>
    /// <param name="findNeeded">Returns the first offset that it needs of a partition, or null. Must not block.</param>
    /// <returns>False if the pause was broken. The backup must then fail, because records may be gone.</returns>
    public bool TryNarrow(Guid backup, TimeSpan duration, Func<TopicId, int, Offset?> findNeeded)
    {
        lock (_lock)
        {
            Pause pause = Renew(backup, duration);
            pause.FindNeeded = findNeeded;
            return !pause.IsBroken;
        }
    }

    /// <summary>Ends a backup's pause.</summary>
    public void End(Guid backup)
    {
        lock (_lock)
        {
            _pauses.Remove(backup);
        }
    }

    /// <summary>Returns the first offset that a backup needs of a partition, or null.</summary>
    internal Offset? FindNeeded((TopicId TopicId, int Partition) log)
    {
        lock (_lock)
        {
            return _pauses.Count == 0 ? null : InForce.Min(pause => pause.NeededOf(log));
        }
    }

    /// <summary>Breaks the pauses that keep a partition's records below an offset, if their backups will learn of it.</summary>
    internal void Break((TopicId TopicId, int Partition) log, Offset below)
    {
        lock (_lock)
        {
            foreach (Pause pause in InForce.Where(pause => pause.FindNeeded is not null && pause.NeededOf(log) < below))
            {
                pause.IsBroken = true;
            }
        }
    }

    private Pause Renew(Guid backup, TimeSpan duration)
    {
        foreach (Guid over in _pauses.Where(each => each.Value.UntilMs <= NowMs && each.Key != backup).Select(each => each.Key).ToArray())
        {
            _pauses.Remove(over);
        }
        Pause pause = _pauses[backup] = _pauses.GetValueOrDefault(backup) ?? new Pause();
        pause.UntilMs = NowMs + (long)duration.TotalMilliseconds;
        return pause;
    }

    private sealed class Pause
    {
        /// <summary>The expiration time, on the monotonic clock.</summary>
        public long UntilMs { get; set; }

        /// <summary>Null while the backup needs everything.</summary>
        public Func<TopicId, int, Offset?>? FindNeeded { get; set; }

        public bool IsBroken { get; set; }

        public Offset? NeededOf((TopicId TopicId, int Partition) log) =>
            FindNeeded is null ? Offset.Zero : FindNeeded(log.TopicId, log.Partition);
    }
}
