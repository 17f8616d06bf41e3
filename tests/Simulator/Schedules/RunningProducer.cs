using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Simulator.Kafka;

namespace StreamCoord.Simulator.Schedules;

/// <summary>
/// A producer that gets its id after a backup, and keeps running while that is restored. If a new producer got the same id, the records of
/// one would be acknowledged as duplicates of the other's, and dropped.
/// </summary>
internal sealed class RunningProducer
{
    private const string Name = "running";

    private ProducerSession _session = null!;

    /// <summary>Call it once the backup is chosen.</summary>
    public async Task StartAsync(KafkaClient client)
    {
        // A silo reserves many ids at once, and a restart makes it reserve new ones.
        Machine machine = client.World.Pick(client.Cluster.Machines);
        await machine.StopAsync();
        machine.Start();
        _session = await client.InitProducerAsync(transactionalId: null, new Route.Broker(machine.Number));
    }

    public async Task CheckAsync(KafkaClient restored)
    {
        await restored.CreateTopicAsync(Name, partitionCount: 1);
        List<ProducerSession> sessions = [_session];
        foreach (Machine machine in restored.Cluster.Machines)
        {
            sessions.Add(await restored.InitProducerAsync(transactionalId: null, new Route.Broker(machine.Number)));
        }
        var partition = new Route.Leader(Name, 0);
        foreach ((int value, ProducerSession session) in sessions.Index())
        {
            await restored.AskAsync<ProduceResponse>(partition, session.Next(restored.World, partition, value), 11, Requests.ErrorOf);
        }
        int count = (await new PartitionReader(restored, partition).ReadAllAsync()).Count;
        restored.Require(count == sessions.Count, $"{sessions.Count} new records were acknowledged, but a consumer has read {count}.");
    }
}
