using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests;

public sealed class QueueCommandTests(OneSilo silo)
{
    [Fact, RunsIn(TestTier.Soak)]
    public async Task Jobs_AreAnsweredCountedAndPutBack()
    {
        await RunAsync("topics create dlq.chores -c errors.deadletterqueue.group.enable=true");
        await RunAsync("queues config helpers --set errors.deadletterqueue.topic.name=dlq.chores");
        await RunAsync("produce chores", "a\nb\nc\n");
        string[] receipts = [.. (await RunAsync("queues take helpers chores -n 3")).Split('\n').Select(line => line.Split('\t')[0])];

        await RunAsync($"queues complete helpers {receipts[0]}");
        await RunAsync($"queues retry helpers {receipts[1]} --delay 2d");
        await RunAsync($"queues reject helpers {receipts[2]} --reason broken");
        await Poll.UntilAsync(async () => await RunAsync("queues redrive helpers") == "Put 1 record back.\n");
        await UntilMetricAsync(line => line?.Split(' ')[1] == "2");

        Assert.Matches("helpers +chores +0 +2 +1 +0 +1 +1 +1 ", await RunAsync("queues list"));
        Assert.Contains("Waiting for a delay to end: 1 record.", await RunAsync("explain group helpers"));
        await RunAsync("queues reset helpers chores --to earliest");
        Assert.Matches("chores +0 +0 +4 ", await RunAsync("queues describe helpers"));
        await RunAsync("queues delete helpers");
        await UntilMetricAsync(line => line is null);
    }

    private Task<string?> UntilMetricAsync(Func<string?, bool> holds) =>
        Poll.ForAsync(
            async () =>
                (await silo.Silo.Http.GetStringAsync("/metrics", TestContext.Current.CancellationToken))
                    .Split('\n')
                    .SingleOrDefault(line =>
                        line.StartsWith("streamcoord_queue_depth", StringComparison.Ordinal) && line.Contains("\"helpers\"")
                    ),
            holds
        );

    private async Task<string> RunAsync(string line, string input = "") => (await silo.RunAsync(line.Split(' '), input)).Done().Out;
}
