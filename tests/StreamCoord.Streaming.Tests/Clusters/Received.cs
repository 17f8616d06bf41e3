using System.Collections.Concurrent;
using Orleans.Streams;
using StreamCoord.TestSupport;

namespace StreamCoord.Streaming.Tests.Clusters;

/// <summary>
/// The events that one subscriber received. Tests read them directly because the silos run in the test process. Thread-safe.
/// </summary>
internal sealed class Received
{
    private static readonly ConcurrentDictionary<string, Received> All = new();

    private readonly string _subscriber;
    private readonly Lock _gate = new();
    private readonly List<(string Item, StreamSequenceToken Token)> _events = [];
    private readonly List<Exception> _errors = [];

    private Received(string subscriber) => _subscriber = subscriber;

    /// <summary>An optional callback for every event of every subscriber.</summary>
    public static Action<string, string>? Watcher { get; set; }

    /// <summary>Called with each event before it counts as received; may throw or wait.</summary>
    public Func<string, Task>? Before { get; set; }

    public IReadOnlyList<string> Items
    {
        get
        {
            lock (_gate)
            {
                return [.. _events.Select(one => one.Item)];
            }
        }
    }

    public IReadOnlyList<StreamSequenceToken> Tokens
    {
        get
        {
            lock (_gate)
            {
                return [.. _events.Select(one => one.Token)];
            }
        }
    }

    public IReadOnlyList<Exception> Errors
    {
        get
        {
            lock (_gate)
            {
                return [.. _errors];
            }
        }
    }

    /// <summary>Returns the given subscriber's instance.</summary>
    public static Received By(string subscriber) => All.GetOrAdd(subscriber, name => new Received(name));

    public async Task AddAsync(string item, StreamSequenceToken token)
    {
        if (Before is { } before)
        {
            await before(item);
        }
        lock (_gate)
        {
            _events.Add((item, token));
            Watcher?.Invoke(_subscriber, item);
        }
    }

    public void Add(Exception error)
    {
        lock (_gate)
        {
            _errors.Add(error);
        }
    }

    /// <summary>Waits for the given number of events and returns all that were received.</summary>
    public async Task<IReadOnlyList<string>> TakeAsync(int count)
    {
        await Poll.UntilAsync(() => Items.Count >= count);
        return Items;
    }
}
