using System.Text;
using System.Text.Json;
using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Gateway.ZooKeeper.Tests.Client;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper.Messages;

namespace StreamCoord.Gateway.Kafka.Tests;

/// <summary>What one protocol writes to the shared silo, the other two show.</summary>
public sealed class ThreeProtocolsTests(SiloFixture fixture) : TopicTests(fixture)
{
    private const int SessionTimeoutMs = 30_000;

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Records_OfKafkaAndHttp_AreInOneLog()
    {
        await Client.ProduceAsync(Requests.Produce(TopicName, Requests.Batch("from-kafka")));
        using var line = new StringContent("from-http");
        using HttpResponseMessage imported = await Fixture.Silo.Http.PostAsync($"/v1/topics/{TopicName}/records:import", line, Cancelled);
        imported.EnsureSuccessStatusCode();

        JsonElement page = await GetAsync($"/v1/topics/{TopicName}/partitions/0/records");
        ReadOnlyMemory<byte> fetched = (await Client.FetchAsync(Requests.Fetch(TopicName, 1))).Records!.Value;

        Assert.Equal("from-kafka", page.GetProperty("records")[0].GetProperty("value").GetString());
        Assert.Contains("from-http", Encoding.ASCII.GetString(fetched.Span), StringComparison.Ordinal);
    }

    [Fact]
    public async Task ZNodes_OfKafkaAndZooKeeper_AreInOneTree()
    {
        await using ZooKeeperClient zooKeeper = await ZooKeeperClient.DialAsync(Fixture.Silo.ZooKeeper);
        await zooKeeper.ConnectAsync(SessionTimeoutMs);
        await zooKeeper.CreateAsync($"/{TopicName}", data: "from-zookeeper"u8.ToArray());

        Message topic = await zooKeeper.AskAsync(OpCode.GetData, new GetDataRequest($"/brokers/topics/{TopicName}", false));

        using JsonDocument assignment = JsonDocument.Parse(topic.Body<GetDataResponse>().Data!.Value);
        Assert.Equal(["0"], assignment.RootElement.GetProperty("partitions").EnumerateObject().Select(partition => partition.Name));
        Assert.Equal("from-zookeeper", (await GetAsync($"/v1/znodes/{TopicName}?sync=true")).GetProperty("text").GetString());
    }

    private Task<JsonElement> GetAsync(string path) => Fixture.Silo.Http.GetFromJsonAsync<JsonElement>(path, Cancelled);
}
