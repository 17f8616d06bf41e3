using StreamCoord.Grains.Backups;
using StreamCoord.Log.Storage;
using StreamCoord.Simulator.Features;
using StreamCoord.Simulator.Kafka;
using StreamCoord.Simulator.Workloads;
using StreamCoord.Simulator.ZooKeeper;
using StreamCoord.TestSupport.Disk;

namespace StreamCoord.Simulator.Schedules;

/// <summary>Ends a cluster, and restores one of its scheduled backups to three new machines.</summary>
internal sealed class Restore(Cluster original, Workload[] clients)
{
    private readonly World _world = original.World;

    public async Task RunAsync()
    {
        await _world.UntilAsync(() => original.Bucket.Archives is [] ? "no backup is stored." : null);
        ZooKeeperSession? running = original.Setup.HasZooKeeper ? await OpenSessionAsync() : null;
        // Without a tier, the backup needs nothing else in the bucket, and the cluster may run on.
        RunningProducer? producer = original.Setup.Feature == FeatureKind.Tier ? null : new();
        if (producer is null)
        {
            original.ShutDown();
            // A deletion may be in flight.
            await _world.DelayAsync(100);
        }
        var disk = new SimulatedDisk();
        BackupManifest manifest = await UnpackAsync(
            (producer is null ? _world.Pick(original.Bucket.Archives) : original.Bucket.Archives[^1]).Name,
            disk
        );
        await RunAsync(new KafkaClient(original, "a running producer"), client => producer?.StartAsync(client) ?? Task.CompletedTask);
        original.ShutDown();
        Cluster restored = original.CreateSuccessor(
            original.Setup with
            {
                NodeCount = 3,
                VoterCount = 1,
                RestartWaitMs = 0,
                HasBackups = false,
                Restored = manifest,
            }
        );
        restored.Machines[0].Drive.Replace(disk);
        running?.Cluster = restored;
        int? connectionCount = running?.History!.Connections.Count;
        foreach (Machine machine in restored.AllMachines)
        {
            machine.Start();
            await _world.UntilAsync(() =>
                machine.Number == Machine.DatabaseNumber || machine.Process is { HasStarted: true }
                    ? null
                    : $"the restored {machine} has not started."
            );
        }
        await _world.UntilAsync(() => running is { HasEnded: false, Connected: null } ? "a running client gets no response." : null);
        if (running?.History!.Connections.Count != connectionCount)
        {
            _world.Fail("A session has resumed on the restored tree, so its client relies on locks that the tree may have forgotten.");
        }
        double beganMs = (manifest.TakenAt - SimulatedProcess.Origin).TotalMilliseconds / SimulatedProcess.RateMax;
        foreach (Workload workload in clients)
        {
            await RunAsync(new KafkaClient(restored, $"{workload.Client} after the restore"), client =>
                workload.CheckRestoredAsync(client, beganMs)
            );
        }
        await RunAsync(new KafkaClient(restored, "a producer after the restore"), client =>
            producer?.CheckAsync(client) ?? Task.CompletedTask
        );
    }

    private async Task RunAsync(KafkaClient client, Func<KafkaClient, Task> step)
    {
        Task running = step(client);
        await _world.UntilAsync(() => running.IsCompleted ? null : $"{client} cannot finish. Last: {client.LastAttempt}");
        await running;
    }

    // Returns a session that every backup has.
    private async Task<ZooKeeperSession> OpenSessionAsync()
    {
        var session = new ZooKeeperSession(original, "a running client", []);
        await session.AwaitConnectedAsync();
        string[] earlier = [.. original.Bucket.Archives.Select(archive => archive.Name)];
        await _world.UntilAsync(() => original.Bucket.Archives.Any(each => earlier.Contains(each.Name)) ? "old backups stay." : null);
        return session;
    }

    private async Task<BackupManifest> UnpackAsync(string name, SimulatedDisk disk)
    {
        _world.Note($"{name} is restored");
        var reader = new BackupReader(
            original.Setup.BackupDays is null ? original.Bucket.Open(original.Outside) : original.Bucket.Freeze(),
            name
        )
        {
            Extract = (path, content) =>
            {
                disk.CreateDirectory($"{Machine.DataDirectory}/{path[..path.LastIndexOf('/')]}");
                using ILogFile file = disk.Open($"{Machine.DataDirectory}/{path}");
                file.Write(content.Span, position: 0);
            },
        };
        BackupContents contents = await reader.ReadAsync(CancellationToken.None);
        return contents.Damage is { } damage ? throw new InvalidDataException(damage) : BackupManifest.Read(contents.Manifest.Span);
    }
}
