using System.Runtime.InteropServices;

namespace StreamCoord.Log.Scheduling;

/// <summary>Finds the client or partition that moves the most bytes, in bounded memory. Thread-safe.</summary>
internal sealed class DiskUsers
{
    public const int CountMax = 64;

    // Guarded by its own monitor.
    private readonly Dictionary<(string Verb, string Name), RecentRate> _rates = [];

    /// <summary>Counts bytes for a user, such as "writes of" and a client's name. A new one replaces the lightest.</summary>
    public void Add(string verb, string name, long sizeBytes, TimeSpan now)
    {
        lock (_rates)
        {
            if (_rates.Count == CountMax && !_rates.ContainsKey((verb, name)))
            {
                RemoveLightest(now);
            }
            CollectionsMarshal.GetValueRefOrAddDefault(_rates, (verb, name), out _).Add(sizeBytes, now);
        }
    }

    public (string Name, double BytesPerSecond)? FindHeaviest(TimeSpan now)
    {
        lock (_rates)
        {
            return _rates.Count > 0 && _rates.MaxBy(user => user.Value.At(now)) is var (key, rate)
                ? ($"{key.Verb} {key.Name}", rate.At(now))
                : null;
        }
    }

    private void RemoveLightest(TimeSpan now) => _rates.Remove(_rates.MinBy(user => user.Value.At(now)).Key);
}
