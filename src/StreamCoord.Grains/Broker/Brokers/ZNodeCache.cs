using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Brokers;

/// <summary>
/// Keeps values that are read from service znodes, by name. A name that has not been read yet is unknown, which is not the same as absent:
/// its value may be the setting that keeps records. Thread-safe.
/// </summary>
internal sealed class ZNodeCache<T> : IDisposable
    where T : class
{
    private readonly MetadataStart _start;
    private readonly Func<Task<IEnumerable<string>>> _list;
    private readonly Func<string, Task<T?>> _read;
    private readonly ZNodeFollower _follower;
    private readonly TaskCompletionSource _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Once _isListed, a name without an entry is absent.
    private readonly ConcurrentDictionary<string, (bool IsRead, T? Value)> _entries = new();
    private volatile bool _isListed;

    // Held from a read until Refreshed returns, so that an older value cannot replace a newer one.
#pragma warning disable CA2213 // Refreshes in progress outlive Dispose.
    private readonly SemaphoreSlim _turn = new(1, 1);
#pragma warning restore CA2213

    /// <param name="parts">The watch and the clock.</param>
    /// <param name="logger">Logs failed reads.</param>
    /// <param name="nameOf">Returns the name that a change concerns, or null. Must not block.</param>
    /// <param name="list">Lists the names.</param>
    /// <param name="read">Reads a value, or null if the name is absent. Runs for one name at a time.</param>
    public ZNodeCache(
        TreeFollowing parts,
        ILogger logger,
        Func<WatchEvent, string?> nameOf,
        Func<Task<IEnumerable<string>>> list,
        Func<string, Task<T?>> read
    )
    {
        (_start, _list, _read) = (parts.Start, list, read);
        _follower = new ZNodeFollower(parts, logger, nameOf, LoadAsync, RefreshAsync);
    }

    /// <summary>Raised after each read, for one name at a time.</summary>
    public event Action<string>? Refreshed;

    /// <summary>Completes when each name has been tried once. One that could not be read stays unknown.</summary>
    public Task Loaded => _loaded.Task;

    /// <summary>The names that have a value. Complete after <see cref="EnsureKnownAsync"/>.</summary>
    public IEnumerable<string> Names => _entries.Where(entry => entry.Value.Value is not null).Select(entry => entry.Key);

    /// <summary>Returns the value of a name, or what the reader wants in place of an absent or an unknown one.</summary>
    public T Find(string name, T absent, T unknown)
    {
        // Read first: the listing adds its entries before it sets this.
        bool isListed = _isListed;
        return _entries.TryGetValue(name, out (bool IsRead, T? Value) entry) ? (entry.IsRead ? entry.Value ?? absent : unknown)
            : isListed ? absent
            : unknown;
    }

    /// <summary>Reads what is still unknown, and fails if it cannot.</summary>
    public async Task EnsureKnownAsync()
    {
        if (!_isListed)
        {
            await ListAsync();
        }
        foreach ((string name, _) in _entries.Where(entry => !entry.Value.IsRead))
        {
            await RefreshAsync(name);
        }
    }

    /// <summary>Reads a name now.</summary>
    public async Task RefreshAsync(string name)
    {
        await _turn.WaitAsync();
        try
        {
            T? value = await _read(name);
            _entries[name] = (true, value);
            if (value is null && _isListed)
            {
                _entries.TryRemove(name, out _);
            }
            Refreshed?.Invoke(name);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Loads the names once the base znodes exist, and stops following them at shutdown.</summary>
    public void Participate(ISiloLifecycle lifecycle, string name) =>
        lifecycle.StartInBackground(
            name,
            async () =>
            {
                // Silo startup reports a failure.
                await _start.Done.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (_start.Done.IsCompletedSuccessfully)
                {
                    _follower.AddAll();
                }
            },
            Dispose
        );

    public void Dispose() => _follower.Dispose();

    private async Task ListAsync()
    {
        foreach (string name in await _list())
        {
            _entries.TryAdd(name, default);
        }
        _isListed = true;
    }

    private async Task LoadAsync()
    {
        await ListAsync();
        foreach (string name in _entries.Keys.Order(StringComparer.Ordinal))
        {
            try
            {
                await RefreshAsync(name);
            }
            catch (Exception failure) when (failure is TreeRefusedException or TopicZNodeException)
            {
                // The follower logs and retries it alone, so that it does not block the others.
                _follower.Add(name);
            }
        }
        _loaded.TrySetResult();
    }
}
