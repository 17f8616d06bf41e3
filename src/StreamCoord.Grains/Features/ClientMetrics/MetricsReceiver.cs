using Google.Protobuf;
using StreamCoord.ClientMetrics;
using StreamCoord.Records;

namespace StreamCoord.Grains.ClientMetrics;

/// <inheritdoc cref="IClientMetrics"/>
internal sealed class MetricsReceiver(
    SubscriptionStore subscriptions,
    RecentClients clients,
    ClientSurvey survey,
    MetricsForwarder forwarder,
    ClientMeters meters,
    ClientMetricsOptions options,
    ClusterIdentity self,
    TimeProvider time
) : IClientMetrics, IDisposable
{
    private const int PayloadsAtOnce = 2;

    // A connection's responses are in order, so a request that waited for the tree would hold up the client's records.
    private static readonly TimeSpan LoadPatience = TimeSpan.FromSeconds(1);
    private static readonly PushOrder AskSoon = new(0, [], IntervalMs: 10_000);
    private static readonly PushOrder Nothing = new(0, [], SubscriptionConfigs.IntervalMsDefault);

    // Limits the memory and the threads that decompressed payloads take.
    private readonly SemaphoreSlim _reading = new(PayloadsAtOnce, PayloadsAtOnce);

    public async Task<PushOrder?> SubscribeAsync(ClientInstance client)
    {
        PushOrder order = await OrderForAsync(client);
        return clients.AdmitRequest(client, order) ? order : null;
    }

    public async Task<ErrorCode> PushAsync(ClientInstance client, MetricsPush push)
    {
        ErrorCode error = clients.AdmitPush(client, await OrderForAsync(client), push);
        if (error == ErrorCode.None && !push.Payload.IsEmpty)
        {
            await _reading.WaitAsync();
            try
            {
                error = await Task.Run(() => Accept(client, push));
            }
            finally
            {
                _reading.Release();
            }
        }
        meters.CountPush(error);
        return error;
    }

    public Task<IReadOnlyList<ClientReport>> ListAsync() => survey.TakeAsync();

    public void Dispose() => _reading.Dispose();

    private async Task<PushOrder> OrderForAsync(ClientInstance client)
    {
        Task loading = subscriptions.EnsureLoadedAsync();
        loading.Ignore();
        await loading.WaitAsync(LoadPatience, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !loading.IsCompletedSuccessfully ? AskSoon
            : subscriptions.Current is { IsEmpty: false } current ? await Task.Run(() => Subscription.OrderFor(client, current.Values))
            : Nothing;
    }

    private ErrorCode Accept(ClientInstance client, MetricsPush push)
    {
        using var buffer = new PooledBuffer();
        if (MetricsPayload.Decompress(push, options.PushBytesMax, buffer) is not ErrorCode.None and var refusal)
        {
            return refusal;
        }
        try
        {
            ByteString data = UnsafeByteOperations.UnsafeWrap(buffer.WrittenMemory);
            clients.Report(client, MetricsPayload.FindLatencies(data));
            if (!forwarder.HasCollector)
            {
                return ErrorCode.None;
            }
            if (MetricsPayload.Label(data, ClientLabels.ForCollector(client, self.NodeId)) is not { } request)
            {
                return ErrorCode.TelemetryTooLarge;
            }
            _ = forwarder.ForwardAsync(request.Memory);
            return ErrorCode.None;
        }
        catch (InvalidProtocolBufferException)
        {
            return ErrorCode.InvalidRecord;
        }
    }
}
