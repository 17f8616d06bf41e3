namespace StreamCoord.Memory;

/// <summary>Bounds one kind of thing that clients make a silo hold. It refuses new ones, and never drops one. Thread-safe.</summary>
/// <remarks>
/// The last fifth is kept for clients that hold less than a tenth, so that one that leaks is refused long before the others. Most things
/// end without their client, so the total is measured, and split among the clients by what each has added.
/// </remarks>
/// <param name="noun">What it counts, in the plural.</param>
/// <param name="max">The most that all clients together may have.</param>
/// <param name="remedy">How an operator raises it.</param>
/// <param name="time">The clock.</param>
internal sealed class ClientLimit(string noun, long max, string remedy, TimeProvider time)
{
    private const int ClientsMax = 1_000;

    private static readonly TimeSpan MeasureInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan TightMeasureInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan RefusalMemory = TimeSpan.FromMinutes(1);

    // Guards the fields below. Measure is never called with it, because callers hold the locks that Measure takes.
    private readonly Lock _lock = new();
    private readonly Dictionary<string, double> _shares = [];
    private long _count;
    private long _overdrawnCount;
    private long _refusedCount;
    private long? _measuredAt;
    private long? _refusedAt;

    public string Noun => noun;

    public long Max => Math.Min(max, Cap?.Read() ?? max);

    /// <summary>A second bound, which can change, and how an operator raises it. Read with the lock.</summary>
    public (Func<long> Read, string Remedy)? Cap { get; init; }

    /// <summary>Is told what is added, and with a negative count what is released. Called with the lock.</summary>
    public Action<long>? Counted { get; init; }

    /// <summary>Counts what the silo holds. Null if each thing is given back with <see cref="Release"/>.</summary>
    public Func<long>? Measure { get; set; }

    /// <summary>Is told the reason of each refusal.</summary>
    public Action<string>? Refused { get; set; }

    private long SharedMax => Max / 5 * 4;

    private string Remedy => Cap is { } cap && Max < max ? cap.Remedy : remedy;

    /// <summary>Adds things of a client, or returns why it cannot have them.</summary>
    /// <param name="client">Who wants them.</param>
    /// <param name="count">How many.</param>
    /// <param name="isMoving">Whether it had them on another silo. Two silos must be able to take the clients of a third.</param>
    public string? TryAdd(string client, long count = 1, bool isMoving = false)
    {
        Refresh();
        string reason;
        lock (_lock)
        {
            double share = _shares.GetValueOrDefault(client);
            long ceiling =
                isMoving ? Max / 2 * 3
                : share + count > Max / 10.0 ? SharedMax
                : Max;
            if (_count + count <= ceiling || TryOverdraw(share, count))
            {
                (_count, _shares[client]) = (_count + count, share + count);
                Counted?.Invoke(count);
                ForgetSmallShares();
                return null;
            }
            (_refusedCount, _refusedAt) = (_refusedCount + 1, time.GetTimestamp());
            reason =
                $"Too many {noun}: {client} has about {share:F0} of this silo's {_count}, and cannot have {count} more. "
                + $"Look for a leak in the client, or {Remedy}.";
        }
        Refused?.Invoke(reason);
        return reason;
    }

    public void Release(string client, long count = 1)
    {
        lock (_lock)
        {
            _count -= count;
            Counted?.Invoke(-count);
            if (_shares.Remove(client, out double share) && share > count)
            {
                _shares[client] = share - count;
            }
        }
    }

    public LimitUse Read()
    {
        Refresh();
        lock (_lock)
        {
            bool isRefusing = _count >= Max / 2 && _refusedAt is { } at && time.GetElapsedTime(at) < RefusalMemory;
            if (!isRefusing && _count < Max / 10 * 7)
            {
                return new(_count, _refusedCount, IsRefusing: false, Warning: null);
            }
            string most =
                _shares.Values.Sum() < _count / 10.0 ? " Most are from before its start, from other silos or from a mirror."
                : _shares.Count > 0 && _shares.MaxBy(each => each.Value) is var (client, share) ? $" About {share:F0} are from {client}."
                : "";
            return new(_count, _refusedCount, isRefusing, $"holds {_count} of at most {Max} {noun}.{most} Look for a leak, or {Remedy}.");
        }
    }

    // What is loaded, replicated or mirrored cannot be refused, and can fill the last fifth too. The smallest clients then go on.
    private bool TryOverdraw(double share, long count)
    {
        bool isAllowed = Measure is not null && share + count <= Max / 100.0 && _overdrawnCount + count <= Max / 10;
        _overdrawnCount += isAllowed ? count : 0;
        return isAllowed;
    }

    private void ForgetSmallShares()
    {
        if (_shares.Count > ClientsMax)
        {
            _shares.OrderBy(each => each.Value).Take(ClientsMax / 2).ToList().ForEach(each => _shares.Remove(each.Key));
        }
    }

    private void Refresh()
    {
        if (Measure is not { } measure)
        {
            return;
        }
        lock (_lock)
        {
            if (_measuredAt is { } at && time.GetElapsedTime(at) < (_count < Max / 2 ? MeasureInterval : TightMeasureInterval))
            {
                return;
            }
            _measuredAt = time.GetTimestamp();
        }
        long count = measure();
        lock (_lock)
        {
            (_count, _overdrawnCount) = (count, Math.Clamp(count - Max, 0, _overdrawnCount));
            if (_shares.Values.Sum() is var added && added > count)
            {
                _shares.Keys.ToList().ForEach(client => _shares[client] *= count / added);
            }
        }
    }
}

/// <param name="Count">What the silo holds.</param>
/// <param name="RefusedCount">All refusals so far.</param>
/// <param name="IsRefusing">Whether a client was refused in the last minute.</param>
/// <param name="Warning">Sentences to follow the silo's name, if it is near the limit.</param>
internal readonly record struct LimitUse(long Count, long RefusedCount, bool IsRefusing, string? Warning);
