using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Security;
using StreamCoord.Grains.Teams;
using StreamCoord.Grains.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Brokers;

/// <summary>Watches the broker, topic, config and ACL znodes for this silo. Owns one connection and reconnects when it breaks.</summary>
/// <remarks>Events are raised one at a time, in transaction order. Handlers must not block.</remarks>
internal sealed partial class MetadataWatch(ICoordination tree, ZNodeOptions options, TimeProvider time, ILogger<MetadataWatch> logger)
    : IDisposable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private static readonly (string Path, WatchKinds Kind)[] Watched =
    [
        (TopicPaths.Configs, WatchKinds.PersistentRecursive),
        (TopicPaths.Records, WatchKinds.PersistentRecursive),
        (GroupConfigPaths.Root, WatchKinds.PersistentRecursive),
        (BrokerSettingsStore.Root, WatchKinds.PersistentRecursive),
        (InternalTopicConfigs.Root, WatchKinds.PersistentRecursive),
        (TopicPaths.Topics, WatchKinds.PersistentRecursive),
        (TopicPaths.Deletions, WatchKinds.PersistentRecursive),
        (TopicPaths.Decisions, WatchKinds.PersistentRecursive),
        (BrokerPaths.Ids, WatchKinds.PersistentRecursive),
        (BrokerPaths.Controller, WatchKinds.PersistentRecursive),
        (BrokerPaths.Subscriptions, WatchKinds.PersistentRecursive),
        (BrokerPaths.Watchers, WatchKinds.PersistentRecursive),
        (DelegationStore.Root, WatchKinds.PersistentRecursive),
        (TeamsNode.Path, WatchKinds.PersistentRecursive),
        .. SecurityPaths.Roots.Select(root => (root.Path, WatchKinds.PersistentRecursive)),
    ];

    private readonly CancellationTokenSource _stopping = new();
    private ICoordinationConnection? _connection;

    /// <summary>A znode was created, deleted or written.</summary>
    public event Action<WatchEvent>? Changed;

    /// <summary>Events may have been missed, so subscribers must reload everything.</summary>
    public event Action? Interrupted;

    /// <summary>Replaces any existing connection with a new one and registers the watches.</summary>
    /// <exception cref="TreeRefusedException">The watches could not be registered. Retriable.</exception>
    public async Task StartAsync()
    {
        if (_connection is { } broken)
        {
            await broken.DisposeAsync();
        }
        var sink = new Sink(this);
        ICoordinationConnection connection = tree.Connect(ZNodeCaller.Service, sink);
        _connection = connection;
        for (int i = 0; i < Watched.Length; i++)
        {
            connection.AddWatch(i, options.ServiceRoot.ToAbsolute(Watched[i].Path), Watched[i].Kind);
        }
        await sink.Armed;
    }

    /// <summary>Stops reconnecting. The watches end with the silo, whose grains are already deactivating.</summary>
    public void Dispose() => _stopping.Cancel();

    // Subscribers use the same relative paths as ServiceTree.
    private void Raise(WatchEvent change) => Changed?.Invoke(change with { Path = options.ServiceRoot.ToRelative(change.Path)! });

    private async Task RenewAsync(string reason)
    {
        while (!_stopping.IsCancellationRequested)
        {
            LogBroken(logger, reason);
            await Task.Delay(RetryDelay, time, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            try
            {
                await StartAsync();
                Interrupted?.Invoke();
                return;
            }
#pragma warning disable CA1031 // Every failure is retried.
            catch (Exception failure)
#pragma warning restore CA1031
            {
                reason = failure.Message;
            }
        }
    }

    [LoggerMessage(2511, LogLevel.Warning, "The watch on the topic and broker znodes failed; reconnecting: {Reason}")]
    private static partial void LogBroken(ILogger logger, string reason);

    private sealed class Sink(MetadataWatch watch) : IConnectionSink
    {
        private readonly TaskCompletionSource _armed = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Armed => _armed.Task;

        public void Event(WatchEvent watchEvent, bool replayed) => watch.Raise(watchEvent);

        public void Reply(long tag, ZNodeReply reply)
        {
            if (!reply.IsOk)
            {
                _armed.TrySetException(new TreeRefusedException($"{Watched[tag].Path} could not be watched: {reply.Message}"));
            }
            else if (tag == Watched.Length - 1)
            {
                _armed.TrySetResult();
            }
        }

        public void Flush() { }

        public void Broken(string reason)
        {
            // Until the watches are registered, the caller of StartAsync handles the failure.
            if (!_armed.TrySetException(new TreeRefusedException(reason)))
            {
                _ = watch.RenewAsync(reason);
            }
        }
    }
}
