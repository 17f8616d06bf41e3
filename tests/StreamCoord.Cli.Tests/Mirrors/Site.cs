using System.Text;
using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Server;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Mirrors;

/// <summary>A server in this process, as one side of a mirror.</summary>
internal sealed class Site(StreamCoordServer server) : IAsyncDisposable
{
    public StreamCoordServer Server => server;

    public string Kafka => server.BootstrapServers;

    public static async Task<Site> StartAsync(StreamCoordServerOptions? options = null)
    {
        options ??= new();
        options.Settings["Authorization:Enabled"] = "true";
        options.Settings["Authorization:SuperUsers"] = "User:ANONYMOUS";
        options.Settings.TryAdd("Authorization:AllowIfNoAcl", "true");
        return new Site(await StreamCoordServer.StartAsync(options));
    }

    public ValueTask DisposeAsync() => server.DisposeAsync();

    public Task<ToolResult> TryAsync(string line, string input = "") =>
        Tool.RunAsync([.. line.Split(' ', StringSplitOptions.RemoveEmptyEntries), "--url", $"{server.HttpAddress}"], input);

    public async Task<string> RunAsync(string line, string input = "") => (await TryAsync(line, input)).Done().Out;

    public async Task<string> RefusalOfAsync(string line, string input = "")
    {
        ToolResult result = await TryAsync(line, input);
        Assert.True(result.Code == ExitCodes.Refused, $"{result}");
        return result.Error + result.Out;
    }

    public IPartitionGrain Partition(string topic, int partition = 0) =>
        server.Services.GetRequiredService<IGrainFactory>().GetGrain<IPartitionGrain>($"{topic}/{partition}");

    public TGrain Group<TGrain>(string id)
        where TGrain : IGrainWithStringKey => server.Services.GetRequiredService<IGrainFactory>().GetGrain<TGrain>(id);

    /// <summary>Returns a consumer group's offset in the first partition of a topic, or -1.</summary>
    public async Task<long> OffsetAsync(string group, string topic) =>
        (await Group<IConsumerGroupGrain>(group).FetchOffsets([new(topic, 0)])).Offsets.Single().Offset.Value;

    /// <summary>Appends one batch for each word. Its first letter is the key, and commas separate records.</summary>
    public async Task WriteAsync(string topic, string batches, long producerId = -1)
    {
        foreach (string batch in batches.Split(' '))
        {
            using var builder = new RecordBatchBuilder();
            (builder.ProducerId, builder.ProducerEpoch, builder.BaseSequence) =
                producerId < 0 ? (-1, (short)-1, -1) : (producerId, (short)0, 0);
            foreach (byte[] value in batch.Split(',').Select(Encoding.UTF8.GetBytes))
            {
                builder.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), value[..1], value);
            }
            var request = new AppendRequest(builder.Build(), RequiredAcks.All);
            // In a cluster, the leadership returns to a silo that has restarted.
            AppendReply reply = await Poll.ForAsync(
                () => Partition(topic).Append(request),
                each => each.Error != ErrorCode.NotLeaderOrFollower
            );
            Assert.Null(reply.Message);
        }
    }

    /// <summary>Reads the committed records with librdkafka, as "offset:value offset:value".</summary>
    public Task<string> ReadAsync(string topic, int partition = 0, string? group = null) =>
        Task.Factory.StartNew(
            () =>
            {
                var config = new ConsumerConfig
                {
                    BootstrapServers = Kafka,
                    GroupId = group ?? "reader",
                    EnableAutoCommit = false,
                    EnablePartitionEof = true,
                    FetchWaitMaxMs = 10,
                    CheckCrcs = true,
                    AutoOffsetReset = AutoOffsetReset.Error,
                };
                using IConsumer<Ignore, string> consumer = new ConsumerBuilder<Ignore, string>(config).Build();
                consumer.Assign(
                    new TopicPartitionOffset(
                        topic,
                        partition,
                        group is null ? Confluent.Kafka.Offset.Beginning : Confluent.Kafka.Offset.Stored
                    )
                );
                List<string> records = [];
                while (consumer.Consume(RealTime.Limit(seconds: 60)) is { IsPartitionEOF: false } read)
                {
                    records.Add($"{read.Offset.Value}:{read.Message.Value}");
                }
                return string.Join(' ', records);
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    public Task CommitAsync(string group, string topic, long offset) =>
        server.Client.Groups.SetOffsetsAsync(group, [new(new(topic, 0), new(offset), new LeaderEpoch(7), "note")]);
}
