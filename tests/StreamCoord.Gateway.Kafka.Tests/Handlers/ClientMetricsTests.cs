using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Kafka.Tests.Handlers;

/// <summary>Tests subscriptions and pushes. Each test's subscriptions match only its own client id.</summary>
public sealed class ClientMetricsTests(SiloFixture fixture) : IAsyncLifetime
{
    private const string Hour = "3600000";

    private readonly string _name = $"metrics/{TestContext.Current.Test!.UniqueID[..16]}";
    private KafkaClient _client = null!;

    public async ValueTask InitializeAsync() => _client = await KafkaClient.ConnectAsync(fixture.Silo.Kafka, _name);

    public ValueTask DisposeAsync() => _client.DisposeAsync();

    [Fact]
    public async Task WithoutASubscription_AClientGetsAnId_AndIsNotKept()
    {
        GetTelemetrySubscriptionsResponse order = await _client.GetOrderAsync();

        Assert.NotEqual(Guid.Empty, order.ClientInstanceId);
        Assert.Equal(
            (0, 300_000, 1_048_576, true),
            (order.ErrorCode, order.PushIntervalMs, order.TelemetryMaxBytes, order.DeltaTemporality)
        );
        Assert.Equal<sbyte>([4, 3, 1, 2], order.AcceptedCompressionTypes);
        Assert.Empty(order.RequestedMetrics);
        Assert.Equal(order.ClientInstanceId, (await _client.GetOrderAsync(order.ClientInstanceId)).ClientInstanceId);
        Assert.Equal(ErrorCode.UnknownSubscriptionId, await _client.PushAsync(order));
        Assert.DoesNotContain(_name, await ListClientsAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task AClient_PushesOncePerInterval_AndOnceWhenItCloses()
    {
        await _client.AskAsync<ApiVersionsRequest, ApiVersionsResponse>(
            new() { ClientSoftwareName = "by-hand", ClientSoftwareVersion = "7.1" },
            3
        );
        await _client.SubscribeAsync(
            _name,
            ("metrics", "b.,a."),
            ("interval.ms", Hour),
            ("match", $"client_id={_name},client_software_name=by-.*")
        );
        GetTelemetrySubscriptionsResponse order = await _client.GetOrderAsync();
        Assert.Equal(["a.", "b."], order.RequestedMetrics);

        Assert.Equal(ErrorCode.ThrottlingQuotaExceeded, (ErrorCode)(await _client.GetOrderAsync(order.ClientInstanceId)).ErrorCode);
        Assert.Equal(ErrorCode.None, await _client.PushAsync(order));
        Assert.Equal(ErrorCode.ThrottlingQuotaExceeded, await _client.PushAsync(order));
        Assert.Equal(ErrorCode.None, await _client.PushAsync(order, isLast: true));
        Assert.Equal(ErrorCode.InvalidRequest, await _client.PushAsync(order));

        Assert.Matches("\"software\":\"by-hand\",\"version\":\"7.1\".*\"has_closed\":true", await ListClientsAsync());
    }

    [Fact]
    public async Task AChangedSubscription_RefusesTheOldId_AndCanBeRequestedAtOnce()
    {
        GetTelemetrySubscriptionsResponse old = await SubscribeAsync();
        await _client.SubscribeAsync($"{_name}-2", ("metrics", "*"), ("interval.ms", "1800000"), ("match", $"client_id={_name}"));

        Assert.Equal(ErrorCode.UnknownSubscriptionId, await _client.PushAsync(old));

        GetTelemetrySubscriptionsResponse order = await _client.GetOrderAsync(old.ClientInstanceId);
        Assert.Equal(("*", 1_800_000), (Assert.Single(order.RequestedMetrics), order.PushIntervalMs));
        Assert.Equal(ErrorCode.None, await _client.PushAsync(order));
    }

    [Theory]
    [InlineData("librdkafka", "2.5.0", 0, 300_000)]
    [InlineData("confluent-kafka-python", "2.5.3-rdkafka-2.5.0", 0, 300_000)]
    [InlineData("confluent-kafka-python", "2.5.0-rdkafka-2.5.3", 1, 1_740_000)]
    [InlineData("confluent-kafka-dotnet", "2.10.0", 1, 1_740_000)]
    [InlineData("apache-kafka-java", "3.7.0", 0, 300_000)]
    [InlineData("apache-kafka-java", "3.8.0", 0, 300_000)]
    [InlineData("apache-kafka-java", "3.7.2", 1, 3_600_000)]
    [InlineData("by-hand", "2.5.0", 1, 3_600_000)]
    public async Task AClient_IsAskedOnlyForWhatItsLibraryCanDo(string software, string version, int prefixes, int intervalMs)
    {
        await _client.AskAsync<ApiVersionsRequest, ApiVersionsResponse>(
            new() { ClientSoftwareName = software, ClientSoftwareVersion = version },
            3
        );

        GetTelemetrySubscriptionsResponse order = await SubscribeAsync();

        Assert.Equal((prefixes, intervalMs), (order.RequestedMetrics.Count, order.PushIntervalMs));
    }

    [Fact]
    public async Task OverlappingPrefixes_AreRequestedOnce()
    {
        await _client.SubscribeAsync(_name, ("metrics", "a.b,b.,a.,a.c"), ("match", $"client_id={_name}"));

        Assert.Equal(["a.", "b."], (await _client.GetOrderAsync()).RequestedMetrics);
    }

    [Fact]
    public async Task ANullPayload_CountsAsEmpty()
    {
        GetTelemetrySubscriptionsResponse order = await SubscribeAsync();
        var push = new PushTelemetryRequest
        {
            ClientInstanceId = order.ClientInstanceId,
            SubscriptionId = order.SubscriptionId,
            Metrics = null,
        };

        Assert.Equal(0, (await _client.AskAsync<PushTelemetryRequest, PushTelemetryResponse>(push, 0)).ErrorCode);
    }

    [Fact]
    public async Task ABadPayload_IsRefused()
    {
        await SubscribeAsync();
        using var expanding = new PooledBuffer();
        BatchCompression.Compress(CompressionCodec.Zstd, null, new byte[5_000_000], expanding);

        Assert.Equal(ErrorCode.UnsupportedCompressionType, await PushAsync([1], codec: 9));
        Assert.Equal(ErrorCode.TelemetryTooLarge, await PushAsync(new byte[1_100_000], codec: 0));
        Assert.Equal(ErrorCode.TelemetryTooLarge, await PushAsync(expanding.WrittenSpan.ToArray(), codec: 4));
        Assert.Equal(ErrorCode.InvalidRecord, await PushAsync([.. "not gzip"u8], codec: 1));
        Assert.Equal(ErrorCode.InvalidRecord, await PushAsync([0x0a, 0xff, 0xff, 0xff, 0x7f], codec: 0));
        Assert.Equal(ErrorCode.InvalidRequest, await _client.PushAsync(new GetTelemetrySubscriptionsResponse()));

        async Task<ErrorCode> PushAsync(byte[] payload, sbyte codec) =>
            await _client.PushAsync(await _client.GetOrderAsync(), payload, codec);
    }

    [Theory]
    [InlineData("interval.ms", "99", ErrorCode.InvalidRequest)]
    [InlineData("interval.ms", "3600001", ErrorCode.InvalidRequest)]
    [InlineData("interval", "1000", ErrorCode.InvalidRequest)]
    [InlineData("match", "color=red", ErrorCode.InvalidConfig)]
    [InlineData("match", "client_id=(", ErrorCode.InvalidConfig)]
    [InlineData("match", "client_id=(?!a).*", ErrorCode.InvalidConfig)]
    [InlineData("match", "client_id=a,client_id=b", ErrorCode.InvalidConfig)]
    public async Task AnInvalidSubscription_IsNotStored(string name, string value, ErrorCode error)
    {
        Assert.Equal(error, await _client.SubscribeAsync(_name, (name, value)));
        Assert.DoesNotContain(_name, await ListAsync());
    }

    [Fact]
    public async Task ASubscription_IsListedAndDescribed_UntilItsConfigsAreDeleted()
    {
        await _client.SubscribeAsync(_name, ("metrics", "a."), ("match", $"client_id={_name}"));

        var described = await _client.AskAsync<DescribeConfigsRequest, DescribeConfigsResponse>(
            new() { Resources = [new() { ResourceType = Telemetry.SubscriptionResource, ResourceName = _name }] },
            4
        );
        Assert.Equal(
            ["interval.ms=300000 5", $"match=client_id={_name} 7", "metrics=a. 7"],
            described.Results[0].Configs.Select(config => $"{config.Name}={config.Value} {config.ConfigSource}")
        );
        Assert.Contains(_name, await ListAsync());

        Assert.Equal(ErrorCode.None, await _client.SubscribeAsync(_name, ("metrics", null), ("match", null)));
        Assert.DoesNotContain(_name, await ListAsync());
        Assert.Empty((await _client.GetOrderAsync()).RequestedMetrics);
    }

    private async Task<GetTelemetrySubscriptionsResponse> SubscribeAsync()
    {
        Assert.Equal(
            ErrorCode.None,
            await _client.SubscribeAsync(_name, ("metrics", "a."), ("interval.ms", Hour), ("match", $"client_id={_name}"))
        );
        return await _client.GetOrderAsync();
    }

    private async Task<IEnumerable<string>> ListAsync() =>
        (await _client.AskAsync<ListConfigResourcesRequest, ListConfigResourcesResponse>(new(), 0)).ConfigResources.Select(each =>
            each.ResourceName
        );

    private Task<string> ListClientsAsync() =>
        fixture.Silo.Http.GetStringAsync($"/v1/clients?filter={_name}", TestContext.Current.CancellationToken);
}
