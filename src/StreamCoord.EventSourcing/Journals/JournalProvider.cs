using Microsoft.Extensions.Logging;
using Orleans.EventSourcing;
using Orleans.Storage;
using StreamCoord.EventSourcing.Snapshots;

namespace StreamCoord.EventSourcing.Journals;

/// <summary>Creates the journals of one topic. Owns the producer that they share. Safe for concurrent use.</summary>
internal sealed class JournalProvider(StreamCoordClient client, EventSourcingOptions options, ILogger logger)
    : ILogViewAdaptorFactory,
        IAsyncDisposable
{
    public StreamCoordClient Client => client;

    public EventSourcingOptions Options => options;

    public ILogger Logger => logger;

    public EventTopic Topic { get; } = new(client, options);

    public EventFormat Format { get; } = new(options);

    public Producer Producer { get; } =
        client.CreateProducer(
            new ProducerOptions { DeliveryTimeoutMs = options.WriteTimeoutMs, RecordBytesMax = EventTopic.WriteBytesMax }
        );

    /// <inheritdoc/>
    public SnapshotTopic? Snapshots { get; } = options.SnapshotEvents > 0 ? new(client, options, logger) : null;

    public bool UsesStorageProvider => false;

    /// <inheritdoc/>
    public ILogViewAdaptor<TLogView, TLogEntry> MakeLogViewAdaptor<TLogView, TLogEntry>(
        ILogViewAdaptorHost<TLogView, TLogEntry> hostGrain,
        TLogView initialState,
        string grainTypeName,
        IGrainStorage? grainStorage,
        ILogConsistencyProtocolServices services
    )
        where TLogView : class, new()
        where TLogEntry : class =>
        new JournalAdaptor<TLogView, TLogEntry>(
            this,
            new Journal<TLogView, TLogEntry>(hostGrain, initialState, services),
            hostGrain,
            options.KeyOf(services.GrainId)
        );

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await Producer.DisposeAsync();
        await (Snapshots?.DisposeAsync() ?? ValueTask.CompletedTask);
    }
}
