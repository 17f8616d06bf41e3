using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Client;
using StreamCoord.Mirrors;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Mirrors;

/// <summary>Pushes go the way back: from the mirrors' target to their source, which has the listeners with TLS and a login.</summary>
[RunsIn(TestTier.Soak)]
public sealed class PushTests(TwoSites sites) : MirrorTest(sites)
{
    [Fact]
    public async Task Records_KeepTheirBytesTimestampsAndPartitions_ThroughTlsAndALogin()
    {
        await Target.RunAsync($"topics create {Name} -p 2");
        await Source.RunAsync($"topics create {Name}-copy -p 2");
        CompressionType[] codecs = Enum.GetValues<CompressionType>();
        foreach (CompressionType codec in codecs)
        {
            await AwkwardRecords.WriteAsync(Target.Kafka, Name, codec);
        }
        string PathOf(string name) => Sites.Files.Combine(name);

        string said = await Target.RunAsync(
            $"topics push {Name} --target-topic {Name}-copy --kafka {await Sites.FindListenerAsync("SASL_SSL")} --target-user copier "
                + $"--target-cacert {PathOf("ca.pem")} --target-cert {PathOf("silo.pem")} --target-key {PathOf("silo.key")}",
            TwoSites.Password
        );

        string[] written = await AwkwardRecords.ReadAsync(Target.Kafka, Name);
        Assert.Equal(codecs.Length * AwkwardRecords.Count, written.Length);
        Assert.Equal(written, await AwkwardRecords.ReadAsync(Source.Kafka, $"{Name}-copy"));
        Assert.Equal("Copied 30 records. To copy later ones, use --from-offsets 15,15\n", said);
    }

    [Fact]
    public async Task AbortedRecords_AreLeftOut_AndAnOpenTransactionStopsTheCopyUntilItEnds()
    {
        await Target.RunAsync($"topics create {Name}");
        await using Producer producer = Target.Server.Client.CreateProducer(
            new() { TransactionalId = Name, TransactionTimeoutMs = 600_000 }
        );
        await (await BeginAsync("aborted")).AbortAsync(Stop);
        await (await BeginAsync("committed")).CommitAsync(Stop);
        await using ProducerTransaction open = await BeginAsync("open");

        string refusal = await Target.RefusalOfAsync(Push());
        await open.CommitAsync(Stop);
        await Poll.UntilAsync(async () => (await Target.Partition(Name).Describe()).HighWatermark.Value == 6);
        await Target.RunAsync($"{Push()} --from-offsets 4");

        Assert.Matches("stopped after 1 record. Continue it with --from-offsets 4\n.*A transaction is open at offset 4", refusal);
        Assert.Equal("0:committed 1:open", await Source.ReadAsync(Name));

        async Task<ProducerTransaction> BeginAsync(string value)
        {
            ProducerTransaction transaction = await producer.BeginTransactionAsync(Stop);
            await producer.ProduceAsync(Name, OutgoingRecord.Of(null, value), Stop);
            return transaction;
        }
    }

    [Fact]
    public async Task ATopicThatIsCreatedAgain_StopsTheCopy()
    {
        await Target.RunAsync($"topics create {Name}");
        var pusher = Target.Server.Services.GetRequiredService<ITopicPusher>();
        var request = new PushRequest(Name, new MirrorSource(Source.Kafka), Name, [], []);
        PushProgress step = await pusher.PushAsync(request, Stop);
        await Target.Server.Client.Topics.DeleteAsync(Name, Stop);
        await Target.RunAsync($"topics create {Name}");

        var refusal = await Assert.ThrowsAsync<MirrorException>(() =>
            pusher.PushAsync(request with { From = step.Next, TopicId = step.TopicId }, Stop)
        );

        Assert.Equal(ErrorCode.UnknownTopicId, refusal.Error);
    }

    [Fact]
    public async Task ALostResponse_IsRetriedWithoutADuplicate()
    {
        await using var relay = new KafkaRelay(Source.Kafka);
        int sent = 0;
        relay.Intercept<ProduceRequest, ProduceResponse>(
            (_, response) => response.ThrottleTimeMs = ++sent == 1 ? throw new IOException("The response is lost.") : 0
        );
        await WriteHereAsync("a b,c");

        await Target.RunAsync(Push(relay.Address));

        Assert.Equal((2, "0:a 1:b 2:c"), (sent, await Source.ReadAsync(Name)));
    }

    [Fact]
    public async Task CtrlC_WhileTheTargetHangs_SaysThatRecordsMayRepeat()
    {
        await using var relay = new KafkaRelay(Source.Kafka);
        using var interrupt = new CancellationTokenSource();
        relay.Intercept<ProduceRequest, ProduceResponse>(
            (_, _) =>
            {
                interrupt.Cancel();
                throw new IOException("The response is lost.");
            }
        );
        await WriteHereAsync("a");
        using var errors = new StringWriter();

        string[] arguments = [.. Push(relay.Address).Split(' '), "--url", $"{Target.Server.HttpAddress}"];
        await Tool.RunUntilAsync(arguments, TextWriter.Null, errors, "", interrupt.Token);

        Assert.Contains("would then be copied twice", $"{errors}");
    }

    [Fact]
    public async Task ASmallerLimitAtTheTarget_SplitsBatches_AndNamesARecordThatCannotFit()
    {
        string[] values = [new('a', 600), new('b', 600), new('c', 2_000), "d"];
        await Source.RunAsync($"topics alter {Name} -c max.message.bytes=1000");
        await WriteHereAsync(string.Join(',', values));

        string refusal = await Target.RefusalOfAsync(Push());
        await Source.RunAsync($"topics alter {Name} -c max.message.bytes=3000");
        await Target.RunAsync($"{Push()} --from-offsets 2");

        Assert.Matches("--from-offsets 2\n.*offset 2 is too large for the target. Raise max.message.bytes", refusal);
        Assert.Equal(string.Join(' ', values.Select((value, offset) => $"{offset}:{value}")), await Source.ReadAsync(Name));
    }

    [Fact]
    public async Task DeletedRecords_AndReplacedTimestamps_AreReported()
    {
        await Source.RunAsync($"topics alter {Name} -c message.timestamp.type=LogAppendTime");
        await WriteHereAsync("a b,c d");
        await Target.Partition(Name).DeleteRecords(new(2));

        ToolResult result = (await Target.TryAsync($"{Push()} --from-offsets 0")).Done();

        Assert.Matches("Offsets 0 to 1 were deleted here.*\nThe target has replaced the timestamps", result.Error);
        Assert.Equal("0:c 1:d", await Source.ReadAsync(Name));
    }

    [Fact]
    public async Task ABadRequest_IsRefusedWithItsRemedy_AndCopiesNothing()
    {
        await WriteHereAsync("a");
        await Target.RunAsync($"topics create {Name}-wide -p 2");
        await Source.RunAsync($"topics create {Name}-guarded");
        await Source.RunAsync($"acls add --principal User:other --operation All --topic {Name}-guarded");
        string secured = $"{Push(await Sites.FindListenerAsync("SASL_PLAINTEXT"))} --target-user copier";
        (string Line, int Code, string Message)[] cases =
        [
            ($"topics push {Name}", ExitCodes.Usage, "Give the target with --kafka"),
            ($"{Push()} --from-offsets 0=1", ExitCodes.Usage, "not an offset"),
            ($"{Push()} --from-offsets 0 --since-promotion old", ExitCodes.Usage, "either"),
            ($"{Push()} --from-offsets 0,0", ExitCodes.Refused, "at most one offset for each"),
            ($"{Push()} --from-offsets 2", ExitCodes.Refused, "ends at offset 1"),
            ($"{Push()} --since-promotion {Name}", ExitCodes.Refused, "There is no mirror"),
            ($"{Push()} --target-topic {Name}-none", ExitCodes.Refused, "Create it there with 1 partition"),
            ($"topics push {Name}-wide --kafka {Source.Kafka} --target-topic {Name}", ExitCodes.Refused, "Raise that to 2"),
            ($"topics push __consumer_offsets --kafka {Source.Kafka}", ExitCodes.Refused, "is internal"),
            ($"{secured} --sasl-mechanism AWS_MSK_IAM", ExitCodes.Refused, "PLAIN, SCRAM"),
            ($"{secured} --target-topic {Name}-guarded", ExitCodes.Refused, "does not let the user write"),
        ];
        foreach ((string line, int code, string message) in cases)
        {
            ToolResult result = await Target.TryAsync(line, TwoSites.Password);
            Assert.Contains(message, result.Error);
            Assert.Equal(code, result.Code);
        }
        Assert.Contains("The target refused the login", await Target.RefusalOfAsync(secured, "wrong"));
        Assert.Equal("", await Source.ReadAsync(Name));
    }

    [Fact]
    public async Task ACopyOfManySteps_EndsWithTheRecordsThatExistedAtItsBeginning()
    {
        const int Records = 40;
        await using var relay = new KafkaRelay(Target.Kafka) { Latency = TimeSpan.FromMilliseconds(100) };
        int steps = 0;
        relay.Intercept<InitProducerIdRequest, InitProducerIdResponse>((_, _) => steps++);
        string[] values = [.. Enumerable.Range(0, Records).Select(index => $"{index}".PadRight(300_000, '.'))];
        await WriteHereAsync(string.Join(' ', values));

        await Target.RunAsync(Push(relay.Address));

        Assert.InRange(steps, 2, Records);
        Assert.Equal([.. values, .. values], (await Target.ReadAsync(Name)).Split(' ').Select(record => record.Split(':')[1]));
    }

    private string Push(string? kafka = null) => $"topics push {Name} --kafka {kafka ?? Source.Kafka}";

    private async Task WriteHereAsync(string batches)
    {
        await Target.RunAsync($"topics create {Name}");
        await Target.WriteAsync(Name, batches);
    }
}
