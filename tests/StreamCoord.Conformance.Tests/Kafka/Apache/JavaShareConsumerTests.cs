using StreamCoord.Conformance.Tests.Kafka.Librdkafka;

namespace StreamCoord.Conformance.Tests.Kafka.Apache;

/// <summary>Tests Java's share consumer. The scenarios are in witness/Sharing.java, and end only when all jobs are finished.</summary>
public sealed class JavaShareConsumerTests(SharedSilo shared, KafkaPrograms kafka) : NeedsKafka
{
    [Fact]
    public async Task OnlyAReleasedJob_IsDeliveredAgain_WithAHigherCount() =>
        Assert.Equal(["accept 1", "reject 1", "release 1", "release 2", "release 3"], (await RunAsync("acknowledge")).Order());

    [Fact]
    public async Task AJobThatIsAlwaysReleased_EndsAtTheDeliveryLimit() =>
        Assert.Equal(["poison 1", "poison 2", "poison 3", "poison 4", "poison 5"], await RunAsync("delivery-limit"));

    [Fact]
    public async Task TwoMembers_ShareOnePartition_AndGetEachJobOnce()
    {
        string[] lines = await RunAsync("two-workers");

        Assert.Equal(["first", "second"], FirstWords(1, lines).Distinct());
        Assert.Equal(Enumerable.Range(0, 200).Select(job => $"{job} 1").Order(), lines.Select(line => line.Split(' ', 2)[1]).Order());
    }

    [Fact]
    public async Task WorkersThatJoinAndLeave_LeaveNoJobUnfinished() =>
        Assert.Equal(["0"], await kafka.JavaAsync("changing-workers", shared.Servers, await shared.CreateTopicAsync(24)));

    [Fact]
    public async Task TheNextJobOfAKey_DoesNotWaitForAFetch() => Assert.Equal(["0"], await RunAsync("one-key"));

    private async Task<string[]> RunAsync(string scenario) =>
        await kafka.JavaAsync(scenario, shared.Servers, await shared.CreateTopicAsync());
}
