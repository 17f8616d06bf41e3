using StreamCoord.Simulator.Kafka;

namespace StreamCoord.Simulator.Workloads;

/// <summary>A client that repeats some work, and checks every result against what it has been promised.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="name">Names the client, and its topic, group and transactional id.</param>
/// <param name="pauseMs">The mean pause between two rounds.</param>
internal abstract class Workload(Cluster cluster, string name, int pauseMs)
{
    public KafkaClient Client { get; } = new(cluster, name);

    /// <summary>Set it to make the current round the last.</summary>
    public bool IsEnding { get; set; }

    /// <summary>Lets the workload move its own partitions at the worst moment, which a random operator rarely hits.</summary>
    public bool MayMove { get; set; }

    /// <summary>Lets the workload kill and pause its own processes.</summary>
    public bool MayFail { get; set; }

    public bool HasEnded { get; private set; }

    public int RoundCount { get; private set; }

    /// <summary>What the workload does, and how often it has.</summary>
    public abstract IEnumerable<(string Name, int Count)> Activity { get; }

    /// <summary>True if its rounds create topics, which needs as many silos as those have replicas.</summary>
    public virtual bool CreatesTopics => false;

    protected string Name => name;

    protected World World => Client.World;

    public async Task RunAsync()
    {
        await PrepareAsync();
        for (; !IsEnding; RoundCount++)
        {
            await RunRoundAsync();
            await World.DelayAsync(World.Between(0, 2 * pauseMs));
        }
        await CheckAsync();
        HasEnded = true;
    }

    /// <summary>Checks a cluster that was restored from a backup, which began after this time.</summary>
    public virtual Task CheckRestoredAsync(KafkaClient restored, double beganMs) => Task.CompletedTask;

    protected virtual Task PrepareAsync() => Task.CompletedTask;

    protected abstract Task RunRoundAsync();

    /// <summary>Runs after the last round, when the faults have ended.</summary>
    protected virtual Task CheckAsync() => Task.CompletedTask;

    /// <summary>Sometimes takes a partition from its leader, and returns a function that gives it back.</summary>
    protected async Task<Func<Task>?> MaybeMoveAwayAsync(Route.Leader partition) =>
        MayMove && World.Chance(5) ? await new KafkaClient(cluster, $"{name} operator").MoveAwayAsync(partition) : null;

    protected void RequireRecords(IReadOnlyList<long> expected, IReadOnlyList<long> read) =>
        Client.Require(
            expected.SequenceEqual(read),
            $"A consumer has read [{string.Join(' ', read)}] instead of [{string.Join(' ', expected)}]."
        );
}
