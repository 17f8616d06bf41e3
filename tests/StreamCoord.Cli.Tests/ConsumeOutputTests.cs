using System.Text;
using Confluent.Kafka;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests;

/// <summary>The tool reads record batches, pages of JSON, events or a group's polls. Each must print the same.</summary>
public sealed class ConsumeOutputTests(OneSilo silo)
{
    private const string Format = @"%t|%p|%o|%T|%K:%k|%S:%s|%h\n";
    private const long TimeMs = 1_700_000_000_000;

    private static readonly byte[]?[] Parts =
    [
        null,
        [],
        "a \"quoted\" \\ {line}]\n\té😀\u0001"u8.ToArray(),
        [0xFF, 0x00, 0x5D],
        [.. Enumerable.Repeat((byte)'"', 300_000)],
    ];

    private readonly string _topic = $"printed-{Guid.NewGuid():N}";

    [Theory]
    [InlineData(CompressionType.None)]
    [InlineData(CompressionType.Zstd)]
    public async Task EverySource_PrintsTheSameBytes(CompressionType compression)
    {
        byte[][] lines = await FillAsync(compression);

        foreach (string source in (string[])["--exit", "--partition 0", "--exit --uncommitted", "--offset earliest", $"--group {_topic}"])
        {
            Assert.Equal(lines.SelectMany(line => line), await ConsumeAsync($"--from-beginning -n {lines.Length} {source}"));
        }
        Assert.Equal(lines[2].Concat(lines[3]), await ConsumeAsync("--partition 0 --offset 2 -n 2"));
    }

    [Fact]
    public async Task AGroup_WaitsForItsTopic_AndCommitsOnlyWhatItPrinted()
    {
        using var errors = new AwaitedWriter();
        using var output = new StringWriter { NewLine = "\n" };
        string[] arguments = ["consume", _topic, "-g", _topic, "-n", "2"];
        Task<int> waiting = Tool.RunUntilAsync(
            [.. arguments, "--url", $"{silo.Silo.Http.BaseAddress}"],
            output,
            errors,
            "",
            TestContext.Current.CancellationToken
        );
        await errors.AwaitAsync("Waiting for it.");

        (await silo.RunAsync(["produce", _topic], "a\nb\nc\nd\ne\n")).Done();

        Assert.Equal(
            (ExitCodes.Done, "a\nb\n"),
            (await waiting.WaitAsync(RealTime.Limit(seconds: 60), TestContext.Current.CancellationToken), output.ToString())
        );
        Assert.Equal(["c", "d"], (await silo.RunAsync(arguments)).Done().Lines);
    }

    [Fact]
    public async Task AMissingTopic_DoesNotHoldUpTheOthersOfAGroup()
    {
        (await silo.RunAsync(["produce", _topic], "a\n")).Done();

        ToolResult result = await silo.RunAsync(["consume", $"{_topic}-missing", _topic, "-g", _topic, "--from-beginning", "-n", "1"]);

        Assert.Equal(["a"], result.Done().Lines);
    }

    private async Task<byte[]> ConsumeAsync(string flags) =>
        (await silo.RunAsync(["consume", _topic, "-f", Format, .. flags.Split(' ')])).Done().Bytes;

    // Returns the line of each record.
    private async Task<byte[][]> FillAsync(CompressionType compression)
    {
        (await silo.RunAsync(["topics", "create", _topic, "--partitions", "1", "--config", "retention.ms=-1"])).Done();
        var config = new ProducerConfig
        {
            BootstrapServers = silo.Silo.Kafka,
            CompressionType = compression,
            LingerMs = 100,
        };
        using IProducer<byte[]?, byte[]?> producer = new ProducerBuilder<byte[]?, byte[]?>(config).Build();
        (byte[]? Key, byte[]? Value)[] records = [.. from key in Parts[..^1] from value in Parts select (key, value)];
        await Task.WhenAll(
            records.Select(record =>
                producer.ProduceAsync(
                    _topic,
                    new()
                    {
                        Key = record.Key,
                        Value = record.Value,
                        Timestamp = new(TimeMs, TimestampType.CreateTime),
                        Headers = new() { { "h", record.Key }, { "é", [] } },
                    }
                )
            )
        );
        return
        [
            .. records.Select(
                byte[] (record, offset) =>
                    [
                        .. Encoding.UTF8.GetBytes($"{_topic}|0|{offset}|{TimeMs}|{record.Key?.Length ?? -1}:"),
                        .. Shown(record.Key),
                        .. Encoding.UTF8.GetBytes($"|{record.Value?.Length ?? -1}:"),
                        .. Shown(record.Value),
                        .. "|h="u8,
                        .. Shown(record.Key),
                        .. ",é=\n"u8,
                    ]
            ),
        ];

        static byte[] Shown(byte[]? part) => part ?? "null"u8.ToArray();
    }
}
