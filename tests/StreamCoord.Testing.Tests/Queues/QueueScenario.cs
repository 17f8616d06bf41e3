using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Client;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Shares;
using StreamCoord.TestSupport;
using StreamCoord.Topics;

namespace StreamCoord.Testing.Tests.Queues;

/// <summary>Gives each test a topic with one partition, and the steps of workers and operators.</summary>
[Collection(nameof(QueueServer))]
public abstract class QueueScenario(QueueServer fixture) : IAsyncLifetime
{
    protected static CancellationToken Stop => TestContext.Current.CancellationToken;

    protected QueueServer Fixture { get; } = fixture;

    /// <summary>Of the topic and of the group.</summary>
    protected string Name { get; } = $"q{Guid.NewGuid():N}";

    protected string Letters => $"dlq.{Name}";

    protected ApiClient Api { get; } = new(fixture.Server.HttpAddress, new SocketsHttpHandler());

    protected StreamCoordClient Client => Fixture.Server.Client;

    public async ValueTask InitializeAsync() => await Client.Topics.CreateAsync(Name, 1, cancellationToken: Stop);

    public ValueTask DisposeAsync()
    {
        Api.Dispose();
        GC.SuppressFinalize(this);
        return default;
    }

    protected static OutgoingRecord Job(string value) => OutgoingRecord.Of(null, value);

    protected static async Task<QueueJob> NextAsync(IAsyncEnumerator<QueueJob> jobs, string value, int deliveries)
    {
        await jobs.MoveNextAsync().AsTask().WaitAsync(RealTime.Limit(seconds: 60), Stop);
        Assert.Equal((value, deliveries), (jobs.Current.Record.ValueText, jobs.Current.DeliveryCount));
        return jobs.Current;
    }

    protected IAsyncEnumerator<QueueJob> Consume() => Client.Queue(Name).ConsumeAsync(Name, null, Stop).GetAsyncEnumerator(Stop);

    protected Task ConfigureAsync(params ConfigChange[] changes) => Client.Groups.AlterConfigsAsync(Name, changes, Stop);

    protected Task<TopicDescription> CreateLettersAsync() =>
        Client.Topics.CreateAsync(Letters, 1, null, new Dictionary<string, string> { [TopicConfigs.AcceptsDeadLetters] = "true" }, Stop);

    protected async Task ChangeLeaderAsync()
    {
        await Fixture.Faults.LoseLeaderAsync(Name, 0);
        await Fixture.Faults.ElectLeaderAsync(Name, 0);
    }

    protected async Task ProduceAsync(params OutgoingRecord[] records)
    {
        await using Producer producer = Client.CreateProducer(new() { Compression = CompressionCodec.Lz4 });
        foreach (OutgoingRecord record in records)
        {
            await producer.SendAsync(Name, record, Stop);
        }
        await producer.FlushAsync(Stop);
    }

    protected Task<T> PostAsync<T>(string path, string? json = null) =>
        Api.SendAsync<T>(HttpMethod.Post, $"/v1/queues/{path}", json is null ? null : ApiClient.Json(JsonNode.Parse(json)!), Stop);

    protected async Task<IReadOnlyList<QueuedJob>> ListAsync(string path) =>
        (await Api.GetAsync<QueuedJobs>($"/v1/queues/{Name}/{path}", Stop)).Jobs;

    protected Task<IReadOnlyList<QueuedJob>> UntilDeadAsync(int count) =>
        Poll.ForAsync(
            async () => await UntilAsync(progress => progress.Archiving == 0) is [_] ? await ListAsync("dead") : [],
            all => all.Count == count
        );

    protected async Task CreateQueueAsync() => Assert.True(await Client.Queue(Name).CreateAsync(Name, null, Stop));

    protected async Task MaintainAsync(string? topic = null) =>
        await Fixture
            .Server.Services.GetRequiredService<IGrainFactory>()
            .GetGrain<IPartitionGrain>(new TopicPartition(topic ?? Name, 0).ToString())
            .Maintain();

    protected async Task<TakenJob> TakeAsync(string value, int deliveries)
    {
        TakenJob job = Assert.Single((await PostAsync<TakenJobs>($"{Name}/topics/{Name}/take?wait_ms=20000")).Jobs);
        Assert.Equal((value, deliveries), (job.Record.Value!.Text, job.DeliveryCount));
        return job;
    }

    protected Task<JsonNode?> AnswerAsync(string answer, TakenJob job, string reason = "why") =>
        Api.SendAsync(
            HttpMethod.Post,
            $"/v1/queues/{Name}/{answer}",
            ApiClient.Json(new JsonObject { ["receipt"] = job.Receipt, ["reason"] = reason }),
            Stop
        );

    protected Task<IReadOnlyList<ShareProgress>> UntilAsync(Func<ShareProgress, bool> holds) =>
        Poll.ForAsync(
            () => Client.Queue(Name).DescribeAsync(Name, Stop),
            all => all is [var only] && holds(only),
            describe: all => string.Join('\n', all)
        );
}
