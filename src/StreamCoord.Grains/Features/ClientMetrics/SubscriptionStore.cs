using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using StreamCoord.ClientMetrics;
using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Topics;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ClientMetrics;

/// <summary>Stores each subscription in a znode, and keeps all of them parsed. One per silo; thread-safe.</summary>
internal sealed class SubscriptionStore : ISubscriptions, ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    private const int AttemptsMax = 20;
    private const int NameCharsMax = 249;

    private readonly ConfigFolder _folder;
    private readonly ClientMetricsOptions _options;
    private readonly IEventLog _events;

    // Held from counting the subscriptions until a new one is stored. Each other silo can still exceed the limit by one.
    private readonly SemaphoreSlim _altering = new(1, 1);

    // By znode name. Replaced only in OnChanged, which runs for one name at a time.
    private volatile ImmutableDictionary<string, Subscription> _parsed = [];

    public SubscriptionStore(TreeFollowing parts, ClientMetricsOptions options, IEventLog events, ILogger<SubscriptionStore> logger)
    {
        (_options, _events) = (options, events);
        _folder = new ConfigFolder(
            BrokerPaths.Subscriptions,
            AclEntry.ReadOnly,
            configs => Subscription.TryParse(configs, out _).Message,
            parts,
            logger
        );
        _folder.Changed += OnChanged;
    }

    /// <summary>The subscriptions that this silo knows of. Complete after <see cref="EnsureLoadedAsync"/>.</summary>
    public ImmutableDictionary<string, Subscription> Current => _parsed;

    /// <inheritdoc cref="ConfigFolder.EnsureLoadedAsync"/>
    public Task EnsureLoadedAsync() => _folder.EnsureLoadedAsync();

    public async Task<IReadOnlyDictionary<string, IReadOnlyDictionary<string, string>>> ListAsync()
    {
        await EnsureLoadedAsync();
        return _folder.Cached.ToDictionary(Uri.UnescapeDataString, _folder.Find);
    }

    public async Task<ConfigReply> AlterAsync(string name, IReadOnlyList<ConfigChange> changes, bool validateOnly)
    {
        if (name.Length is 0 or > NameCharsMax)
        {
            return new ConfigReply(ErrorCode.InvalidRequest, $"The name of a subscription must have 1 to {NameCharsMax} characters.");
        }
        await _altering.WaitAsync();
        try
        {
            for (int attempt = 0; attempt < AttemptsMax; attempt++)
            {
                // Compiling the expressions takes too long for a network thread.
                if (await Task.Run(() => TryAlterAsync(name, changes, validateOnly)) is { } reply)
                {
                    return reply;
                }
            }
            return new ConfigReply(ErrorCode.RequestTimedOut, $"Too many concurrent changes to the subscription '{name}'. Try again.");
        }
        catch (TreeRefusedException failure)
        {
            return new ConfigReply(
                ErrorCode.RequestTimedOut,
                $"The change of the subscription '{name}' is not confirmed. {failure.Message} Try again."
            );
        }
        finally
        {
            _altering.Release();
        }
    }

    public void Participate(ISiloLifecycle lifecycle) => _folder.Participate(lifecycle, nameof(SubscriptionStore));

    public void Dispose()
    {
        _folder.Dispose();
        _altering.Dispose();
    }

    /// <summary>Returns null after a concurrent change.</summary>
    private async Task<ConfigReply?> TryAlterAsync(string name, IReadOnlyList<ConfigChange> changes, bool validateOnly)
    {
        string znode = GroupConfigPaths.NameOf(name);
        (IReadOnlyDictionary<string, string> before, ZNodeVersion version) = await _folder.ReadAsync(znode);
        Dictionary<string, string> after = new(before);
        ConfigReply reply = Subscription.Apply(after, changes);
        reply = reply.Error == ErrorCode.None ? Subscription.TryParse(after, out _) : reply;
        bool isNew = !version.Exists;
        if (reply.Error != ErrorCode.None || (isNew && after.Count == 0))
        {
            return reply;
        }
        if (isNew && (await _folder.ListAsync()).Count >= _options.SubscriptionsMax)
        {
            return new ConfigReply(
                ErrorCode.PolicyViolation,
                $"The cluster has {_options.SubscriptionsMax} subscriptions, which is the limit. "
                    + "Delete one, or raise StreamCoord:ClientMetrics:SubscriptionsMax."
            );
        }
        if (validateOnly)
        {
            return reply;
        }
        if (!await _folder.TryWriteAsync(znode, after, version))
        {
            return null;
        }
        string action =
            isNew ? "Created"
            : after.Count == 0 ? "Deleted"
            : "Changed";
        _events.Changed(action, SubjectKinds.Subscription, name, RecordedEvent.Lines(before), RecordedEvent.Lines(after));
        return reply;
    }

    private void OnChanged(string znode)
    {
        IReadOnlyDictionary<string, string> configs = _folder.Find(znode);
        Subscription.TryParse(configs, out Subscription? subscription);
        _parsed = configs.Count == 0 || subscription is null ? _parsed.Remove(znode) : _parsed.SetItem(znode, subscription);
    }
}
