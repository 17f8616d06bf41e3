using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Simulation;
using static StreamCoord.TestSupport.Simulation.SimulatorProcess;

namespace StreamCoord.Broker.Tests;

/// <summary>Simulates whole silos whose grain calls arrive again, while topics, groups and queues are deleted and created.</summary>
public sealed class EchoSimulationTests
{
    private static readonly string[] Copied = (
        "IZNodeClientGrain.Join IZNodeClientGrain.OpenSession IZNodeClientGrain.ResumeSession IZNodeClientGrain.Request "
        + "IPartitionGrain.Append IPartitionGrain.DeleteRecords ITopicGrain.Create ITopicGrain.SetPartitionCount ITopicGrain.AlterConfigs "
        + "ITopicGrain.Delete ITransactionGrain.InitProducer ITransactionGrain.End IConsumerGroupGrain.ConsumerHeartbeat "
        + "IConsumerGroupGrain.CommitOffsets IConsumerGroupGrain.Delete IShareGroupGrain.Heartbeat IQueueGrain.Take "
        + "IQueueGrain.Acknowledge IGroupConfigGrain.Alter IDeadLetterGrain.Redrive IDeadLetterGrain.Purge"
    ).Split(' ');

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ACallThatArrivesAgain_ChangesNoResult()
    {
        string printed = await SimulateAsync(TestSeed.Next(), count: 100, "--echoes");

        Assert.All(GrainMethods.Echoed, method => Assert.Contains($"echoes of {method}", printed));
        Assert.All(Copied, method => Assert.Contains($"copies of {method}", printed));
    }
}
