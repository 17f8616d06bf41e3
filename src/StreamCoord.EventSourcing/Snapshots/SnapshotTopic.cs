using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using StreamCoord.Client.Calls;
using StreamCoord.EventSourcing.Journals;
using StreamCoord.Topics;

namespace StreamCoord.EventSourcing.Snapshots;

/// <summary>
/// Keeps the latest snapshot of each grain. The events are the truth, so a failure here is only logged. Safe for concurrent use.
/// </summary>
internal sealed class SnapshotTopic(StreamCoordClient client, EventSourcingOptions options, ILogger logger) : IAsyncDisposable
{
    private const int SnapshotBytesMax = 8 * 1024 * 1024;
    private const int Partition = 0;

    /// <summary>Outlasts a failover, and leaves an activation the time to replay its events instead.</summary>
    private const int PatienceMs = 5_000;

    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private static readonly Dictionary<string, string> Configs = new()
    {
        [TopicConfigs.KeyIndex] = "true",
        [TopicConfigs.CleanupPolicy] = "compact",
        [TopicConfigs.MaxMessageBytes] = $"{SnapshotBytesMax}",
    };

    // Without sequence numbers, it continues in a topic that was created again.
    private readonly Producer _producer = client.CreateProducer(
        new()
        {
            IsIdempotent = false,
            CreatesTopics = false,
            RecordBytesMax = SnapshotBytesMax,
            DeliveryTimeoutMs = PatienceMs,
        }
    );

    private readonly ConcurrentDictionary<Type, SnapshotFormat> _formats = new();

    // The timestamp of the last warning for each grain class.
    private readonly ConcurrentDictionary<Type, long> _warned = new();

    /// <summary>Returns null if the grain has no snapshot that this code can use.</summary>
    public async Task<(SnapshotPlace Place, TState State)?> TryLoadAsync<TState>(Type grain, string key)
    {
        (SnapshotPlace, TState)? found = null;
        await TryAsync(grain, key, "read", async stop =>
        {
            if (
                await client.Topics.FindAsync(options.SnapshotTopic, stop) is not null
                && await client.Keys.ReadLatestAsync(options.SnapshotTopic, key, Partition, stop) is { } record
                && FormatOf<TState>(grain).Read(record) is var (place, state)
            )
            {
                found = (place, (TState)state);
            }
        });
        return found;
    }

    /// <summary>Serializes the state before it returns, so the caller may change it while the record is written.</summary>
    public Task TrySaveAsync<TState>(Type grain, string key, SnapshotPlace place, TState state)
        where TState : class => TryAsync(grain, key, "saved", stop =>
        {
            OutgoingRecord record = FormatOf<TState>(grain).Write(key, place, state) with { Partition = Partition };
            return Background.Run(async () =>
            {
                await client.Topics.EnsureAsync(options.SnapshotTopic, partitionCount: 1, Configs, stop);
                await _producer.ProduceAsync(options.SnapshotTopic, record, stop);
            });
        });

    public ValueTask DisposeAsync() => _producer.DisposeAsync();

    private SnapshotFormat FormatOf<TState>(Type grain) => _formats.GetOrAdd(grain, _ => new(options, grain, typeof(TState)));

    private async Task TryAsync(Type grain, string key, string what, Func<CancellationToken, Task> step)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMilliseconds(PatienceMs), client.Time);
        try
        {
            await step(limit.Token).ConfigureAwait(false);
        }
#pragma warning disable CA1031 // The state's own code may throw anything.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            if (!_warned.TryGetValue(grain, out long last) || client.Time.GetElapsedTime(last) >= WarningInterval)
            {
                _warned[grain] = client.Time.GetTimestamp();
                JournalLog.SnapshotFailed(
                    logger,
                    key,
                    what,
                    failure is OperationCanceledException ? "The topic does not respond." : failure.Message
                );
            }
        }
    }
}
