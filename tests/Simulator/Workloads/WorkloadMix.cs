using StreamCoord.Simulator.Apps;
using StreamCoord.Simulator.Checks;
using StreamCoord.Simulator.Features;
using StreamCoord.TestSupport.Histories;

namespace StreamCoord.Simulator.Workloads;

/// <summary>The clients that a schedule of whole silos is mainly about. It may have any of the others beside them.</summary>
internal enum Focus
{
    Kafka,
    Undo,
    ZooKeeper,
    Apps,

    /// <summary>Any of them, while grain calls arrive again.</summary>
    Echoes,
}

/// <summary>The clients of one schedule, and those that check after the others have ended.</summary>
internal sealed record WorkloadMix(Workload[] Clients, Workload[] Auditors)
{
    private const int BesidePercent = 25;

    // Echoes matter most to the clients that delete things and create them again.
    private const int EchoedPercent = 70;

    public static WorkloadMix Draw(Cluster cluster, Focus focus)
    {
        (World world, Setup setup) = (cluster.World, cluster.Setup);
        List<SessionHistory> histories = [];
        Workload[] zooKeeper = Has(Focus.ZooKeeper, setup.HasZooKeeper) ? DrawZooKeeper(cluster, histories) : [];
        Workload[] others =
        [
            .. !setup.HasFewGroups && Has(Focus.Apps, setup.HasZooKeeper) ? DrawApps(cluster, focus) : [],
            .. Has(Focus.Undo, !setup.HasFewGroups) ? new Workload[] { new UndoneTopic(cluster) } : [],
        ];
        bool hasKafka = Has(Focus.Kafka, !setup.HasFewGroups || others is []) || (zooKeeper, others) is ([], []);
        return new(
            [.. zooKeeper, .. others, .. hasKafka ? DrawKafka(cluster, focus) : []],
            zooKeeper is [] ? [] : [new TreeAuditor(cluster, histories)]
        );

        bool Has(Focus kind, bool mayRunBeside) =>
            kind == focus
            || (mayRunBeside && world.Chance(focus == Focus.Echoes && kind != Focus.ZooKeeper ? EchoedPercent : BesidePercent));
    }

    /// <summary>Returns the clients of one class. They meet a bug that only they can find far sooner than in a random mix.</summary>
    public static WorkloadMix Of(Cluster cluster, Focus focus, string className)
    {
        Workload[] all =
        [
            .. ListKafka(cluster, focus).Where(each => each.Percent > 0).Select(each => each.Workload),
            .. focus == Focus.Kafka ? [] : ListApps(cluster).SelectMany(each => each),
            new UndoneTopic(cluster),
        ];
        Workload[] clients = Array.FindAll(all, each => each.GetType().Name == className);
        return clients is []
            ? throw new ArgumentException($"These schedules have no client {className}. Name one of {string.Join(", ", NamesOf(all))}.")
            : new(clients, []);

        static IEnumerable<string> NamesOf(Workload[] all) => all.Select(each => each.GetType().Name).Distinct();
    }

    private static (Workload Workload, int Percent)[] ListKafka(Cluster cluster, Focus focus)
    {
        // Kafka's protocol gives a coordinator no way to recognize a late request of these two.
        int unfencedPercent = focus == Focus.Echoes ? 0 : 25;
        return
        [
            (new TransactionalProducer(cluster, "old-flow", raisesEpochs: false), unfencedPercent),
            (new TransactionalProducer(cluster, "new-flow", raisesEpochs: true), 25),
            (new IdempotentProducer(cluster), 25),
            (new OffsetCommitter(cluster), unfencedPercent),
            (new RecreatedTopic(cluster), 20),
            (new CompactedTopic(cluster), 20),
            (new ClassicGroup(cluster), 15),
            (new ConsumerGroup(cluster), 15),
            (new StreamsGroup(cluster), 15),
            (new QueueWorker(cluster), 20),
            (new TransactionalWorker(cluster), 15),
            (new TableReader(cluster), cluster.Setup.Feature == FeatureKind.Tier ? 50 : 0),
            (new OrderedWriter(cluster), cluster.Setup.HasBackups ? 70 : 0),
        ];
    }

    private static Workload[] DrawKafka(Cluster cluster, Focus focus)
    {
        (Workload Workload, int Percent)[] all = ListKafka(cluster, focus);
        // All clients have one address, so the others would share the leak's refusals.
        return cluster.Setup.HasFewGroups
            ? [new GroupLeak(cluster, hasEchoes: focus == Focus.Echoes)]
            :
            [
                .. all.Where(each => cluster.World.Chance(each.Percent))
                    .DefaultIfEmpty(Array.Find(all, each => each.Percent > 0))
                    .Select(each => each.Workload),
            ];
    }

    private static Workload[] DrawZooKeeper(Cluster cluster, List<SessionHistory> histories) =>
        [
            .. Enumerable.Range(1, 3).Select(number => new ZNodeUser(cluster, $"user-{number}", histories)),
            .. Enumerable.Range(1, cluster.World.Pick(0, 2, 3)).Select(number => new LockUser(cluster, $"locker-{number}", histories)),
        ];

    private static Workload[][] ListApps(Cluster cluster)
    {
        var fenced = new FencedWriter.History();
        var leaders = new OwnershipCheck(cluster.World);
        return
        [
            [new Ledger(cluster)],
            [new FencedWriter(cluster, "first-writer", fenced), new FencedWriter(cluster, "second-writer", fenced)],
            [new ChangeFollower(cluster)],
            [new HostedHandlers(cluster, isQueue: false)],
            [new HostedHandlers(cluster, isQueue: true)],
            [new TopicAdministrator(cluster)],
            [new GroupAdministrator(cluster)],
            [new PrivateTree(cluster)],
            [new UnawaitedSender(cluster)],
            [new OneTimeCaller(cluster)],
            [new GrainCaller(cluster)],
            [new KeyCreator(cluster)],
            [new LetterKeeper(cluster)],
            [new Leader(cluster, "first-leader", leaders), new Leader(cluster, "second-leader", leaders)],
        ];
    }

    private static Workload[] DrawApps(Cluster cluster, Focus focus)
    {
        Workload[][] all = ListApps(cluster);
        return
        [
            .. all.Where(each =>
                    cluster.World.Chance(
                        focus == Focus.Echoes && each is [TopicAdministrator or GroupAdministrator or OneTimeCaller] ? EchoedPercent : 35
                    )
                )
                .DefaultIfEmpty(all[0])
                .SelectMany(each => each),
        ];
    }
}
