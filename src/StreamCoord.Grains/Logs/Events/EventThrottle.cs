namespace StreamCoord.Grains.Events;

/// <summary>Admits each key once a minute, and a limited number of keys of each kind. Thread-safe.</summary>
internal sealed class EventThrottle(TimeProvider time)
{
    public const int KeysMax = 300;
    private static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    // The current window of each kind. Guarded by itself.
    private readonly Dictionary<string, (long StartedAt, HashSet<object> Keys)> _windows = [];

    public bool Admits(string kind, object key)
    {
        lock (_windows)
        {
            if (
                !_windows.TryGetValue(kind, out (long StartedAt, HashSet<object> Keys) window)
                || time.GetElapsedTime(window.StartedAt) >= Window
            )
            {
                _windows[kind] = window = (time.GetTimestamp(), []);
            }

            return window.Keys.Count < KeysMax && window.Keys.Add(key);
        }
    }
}
