using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Client;
using StreamCoord.Groups;
using StreamCoord.Server;
using StreamCoord.Testing;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Consumers;

/// <summary>What an operator does to a hosted consumer while its app runs.</summary>
public sealed class OnCallTests : IAsyncLifetime
{
    private StreamCoordServer _server = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() =>
        _server = await new StreamCoordServerBuilder()
            .WithSetting("Groups:ConsumerHeartbeatIntervalMsMin", "50")
            .WithSetting("Groups:ConsumerHeartbeatIntervalMs", "50")
            .WithTopic("orders")
            .StartAsync(Stop);

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData("bad", "IOException: no price for bad")]
    [InlineData("hang", "has ignored its cancellation")]
    public async Task AStuckRecord_IsNamedWithItsAppAndError_AndCanBeSkipped(string value, string reason)
    {
        await RunAsync("produce orders", $"first\n{value}\nlast");
        await using BillingApp app = await StartAsync("billing", options =>
            (options.RetryDelay, options.HandlerTimeout) = (
                TimeSpan.FromMinutes(1),
                value == "hang" ? TimeSpan.FromMilliseconds(200) : null
            )
        );

        ToolResult stuck = await UntilAsync("groups stuck billing", reason);
        Assert.Matches($"orders:0:1 +{AppDomain.CurrentDomain.FriendlyName} +{Environment.MachineName} ", stuck.Out);
        Assert.Contains("waits at 1 record. Run 'streamcoord groups stuck billing'", (await RunAsync("groups describe billing")).Error);
        Assert.Contains($"{Environment.MachineName} waits at offset 1 of orders/0", (await RunAsync("explain group billing")).Out);
        Assert.Contains("No member of group 'billing' reports", (await TryAsync("groups skip billing orders:0:2 --yes")).Error);
        Assert.Equal(ExitCodes.Usage, (await TryAsync("groups skip billing orders --yes")).Code);

        await RunAsync("groups skip billing orders:0:1 --yes");

        Assert.True(Assert.Single(await _server.Client.Groups.ListOffsetsAsync("billing", Stop)).Offset.Value > 1);
        await Poll.UntilAsync(() => app.Handled == "first last");
        await Poll.ForAsync(() => RunAsync("groups stuck billing"), left => !left.Out.Contains("orders"));
        await UntilAsync("changes", "Asked to skip offset 1 of orders/0");
    }

    [Fact]
    public async Task SkippingARecordThatAnotherInstanceHasHandled_OnlyEndsTheWaitForItsOldHandler()
    {
        await RunAsync("produce orders", "hang");
        await using BillingApp first = await StartAsync("billing", options => options.HandlerTimeout = TimeSpan.FromMilliseconds(200));
        await UntilAsync("groups stuck billing", "has ignored its cancellation");
        // The range assignor gives the only partition to the member with the lowest id.
        IConsumerGroupGrain group = _server.Services.GetRequiredService<IGrainFactory>().GetGrain<IConsumerGroupGrain>("billing");
        var beat = new ConsumerHeartbeatRequest
        {
            MemberId = "!",
            TopicNames = ["orders"],
            Assignor = "range",
            RebalanceTimeoutMs = 60_000,
            Owned = [],
        };
        ConsumerHeartbeatReply owning = await group.ConsumerHeartbeat(beat);
        await Poll.UntilAsync(async () => (owning = await group.ConsumerHeartbeat(beat with { Epoch = owning.Epoch })).Assignment is [_]);
        OffsetToCommit next = new(new("orders", 0), new(1), LeaderEpoch.Unknown, null);
        Assert.Equal(ErrorCode.None, (await group.CommitOffsets(new(owning.Epoch.Value, "!", null, -1, [next]))).Error);
        await RunAsync("produce orders", "good");
        await group.ConsumerHeartbeat(new() { MemberId = "!", Epoch = GroupEpoch.Leaving });

        await Poll.ForAsync(() => TryAsync("groups skip billing orders:0:0 --yes"), _ => first.Handled != "");

        Assert.Equal("good", first.Handled);
    }

    [Fact]
    public async Task DeadLetters_GoBackToTheirGroupAlone_AsTheRecordsThatFailed()
    {
        await using BillingApp shipping = await StartAsync("shipping");
        shipping.Mend();
        await RunAsync("produce orders", "bad-a\nbad-b\ngood\nbad-c");
        await using BillingApp billing = await StartAsync("billing", options => options.OnFailure = FailurePolicy.DeadLetter);
        await UntilAsync("groups dead billing", "no price for bad-c");
        await Poll.ForAsync(() => RunAsync("groups describe billing"), shown => shown.Error.Contains("has 3 dead letters"));
        Assert.DoesNotContain("billing", (await RunAsync("queues list")).Out);
        Assert.DoesNotContain("bad", (await RunAsync("groups dead shipping")).Out);

        // It fails again, and its new letter names the same record.
        await RunAsync("groups redrive billing --reason bad-b");
        await UntilAsync("groups dead billing", "dlq.billing:0:3");
        billing.Mend();
        await RunAsync("groups purge-dead billing dlq.billing:0:0 --yes");
        Assert.Contains("Put 2 records back.", (await RunAsync("queues redrive billing")).Out);

        await Poll.UntilAsync(() => billing.Handled == "good bad-c bad-b" && shipping.Records.Length == 4);
        Assert.Equal(shipping.Records[1..].Select(Identify).Order(), billing.Records.Select(Identify).Order());
        Assert.Equal(4, (await _server.Client.Topics.FindOffsetAsync(new("orders", 0), -1, cancellationToken: Stop)).Value);
        Assert.DoesNotContain("bad", (await RunAsync("groups dead billing")).Out);
        // A replay must not end on letters that were put back earlier.
        await Poll.ForAsync(
            () => _server.Client.Topics.FindOffsetAsync(new("redrive.billing.orders", 0), -2, cancellationToken: Stop),
            start => start.Value == 3
        );
        Assert.Contains("keeps track of the dead letters", (await TryAsync("queues delete billing.redrive")).Error);

        static string Identify(ConsumedRecord record) => $"{record.Partition} {record.Offset} {record.TimestampMs} {record.ValueText}";
    }

    [Fact]
    public async Task ALetter_StaysDead_WhileNoAppCanTakeIt_AndThenReachesAGroupThatStartsAtTheEnd()
    {
        // A deleted queue of that name has left its settings.
        await RunAsync("queues create billing --topic mails");
        await RunAsync("queues delete billing");
        await RunAsync("produce orders", "bad");
        await using (await StartAsync("billing", options => options.OnFailure = FailurePolicy.DeadLetter))
        {
            await UntilAsync("groups dead billing", "no price for bad");
        }

        ToolResult refused = await TryAsync("groups redrive billing");
        Assert.Equal((ExitCodes.Refused, true), (refused.Code, refused.Error.Contains("Start its app")));

        await using BillingApp app = await StartAsync("billing", options => options.OffsetReset = OffsetReset.Latest);
        app.Mend();
        DeadLetters letters = app.Client.Queue("orders").DeadLettersOf("billing");
        await Poll.ForAsync(() => letters.RedriveAsync(cancellationToken: Stop), report => report.Count == 1);
        await Poll.UntilAsync(() => app.Handled == "bad");
    }

    [Fact]
    public async Task AReset_NeitherDropsNorRepeatsTheLettersThatWerePutBack()
    {
        await RunAsync("produce orders", "bad-a\nbad-b");
        await using (await StartAsync("billing", options => options.OnFailure = FailurePolicy.DeadLetter))
        {
            await UntilAsync("groups dead billing", "no price for bad-b");
        }
        // This app retries the first letter until it stops, so both stay unread.
        await using (await StartAsync("billing"))
        {
            await Poll.ForAsync(() => TryAsync("groups redrive billing"), result => result.Out.Contains("Put 2 records back."));
        }

        Assert.DoesNotContain("redrive.", (await RunAsync("groups reset-offsets billing --to-latest --execute")).Out);
        ToolResult named = await TryAsync("groups reset-offsets billing --topic redrive.billing.orders --to-latest --execute");
        Assert.Contains("A reset would drop or repeat them", named.Error);
        await using (BillingApp app = await StartAsync("billing"))
        {
            app.Mend();
            await Poll.UntilAsync(() => app.Handled == "bad-a bad-b");
        }

        // Kafka's tools send an ordinary commit from outside the group.
        IConsumerGroupGrain group = _server.Services.GetRequiredService<IGrainFactory>().GetGrain<IConsumerGroupGrain>("billing");
        OffsetToCommit first = new(new("redrive.billing.orders", 0), Offset.Zero, LeaderEpoch.Unknown, null);
        Assert.Equal(ErrorCode.PolicyViolation, (await group.CommitOffsets(new(-1, "", null, -1, [first]))).Error);
    }

    [Theory]
    [InlineData("other\nanother")]
    [InlineData("other")]
    public async Task ALetter_StaysDead_IfItsTopicWasCreatedAgain(string later)
    {
        await RunAsync("produce orders", "good\nbad");
        await using (await StartAsync("billing", options => options.OnFailure = FailurePolicy.DeadLetter))
        {
            await UntilAsync("groups dead billing", "no price for bad");
        }
        await _server.Client.Topics.DeleteAsync("orders", cancellationToken: Stop);
        await RunAsync("topics create orders --partitions 1");
        await RunAsync("produce orders", later);
        await using BillingApp app = await StartAsync("billing");

        await Poll.ForAsync(() => TryAsync("groups redrive billing"), result => result.Error.Contains("before the topic was recreated"));

        await UntilAsync("groups dead billing", "no price for bad");
    }

    [Fact]
    public async Task ALetter_IsPutBack_AfterRetentionHasDeletedItsRecord()
    {
        await RunAsync("produce orders", "bad");
        await using BillingApp app = await StartAsync("billing", options => options.OnFailure = FailurePolicy.DeadLetter);
        await UntilAsync("groups dead billing", "no price for bad");
        await _server.Client.Topics.DeleteRecordsAsync(new("orders", 0), new(1), Stop);
        app.Mend();

        await RunAsync("groups redrive billing");

        await Poll.UntilAsync(() => app.Handled == "bad");
    }

    [Fact]
    public async Task TheLettersOfADeletedGroup_CanStillBePurged()
    {
        await RunAsync("produce orders", "bad");
        await using (await StartAsync("billing", options => options.OnFailure = FailurePolicy.DeadLetter))
        {
            await UntilAsync("groups dead billing", "no price for bad");
        }
        await RunAsync("groups delete billing");

        Assert.Contains("Purged 1 dead letter.", (await RunAsync("groups purge-dead billing --yes")).Out);
        await RunAsync("queues delete billing.redrive");
    }

    private Task<BillingApp> StartAsync(string group, Action<HostedConsumerOptions>? configure = null) =>
        BillingApp.StartAsync(services => services.AddSingleton(_server.Client), group, "orders", configure);

    private Task<ToolResult> UntilAsync(string line, string text) =>
        Poll.ForAsync(() => TryAsync(line), result => result.Out.Contains(text));

    private Task<ToolResult> TryAsync(string line, string input = "") =>
        Tool.RunAsync([.. line.Split(' '), "--url", $"{_server.HttpAddress}"], input);

    private async Task<ToolResult> RunAsync(string line, string input = "") => (await TryAsync(line, input)).Done();
}
