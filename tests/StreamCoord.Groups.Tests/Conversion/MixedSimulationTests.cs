using StreamCoord.Groups.Consumer;
using StreamCoord.TestSupport;

namespace StreamCoord.Groups.Tests.Conversion;

/// <summary>
/// Members of both protocols join, leave, crash, stall, change subscriptions and switch protocols. Topics are created and expanded,
/// responses are lost, writes are delayed, and the coordinator restarts. With either group type, no partition has two consumers, and every
/// partition eventually has one.
/// </summary>
[RunsIn(TestTier.Soak)]
public sealed class MixedSimulationTests(ITestOutputHelper output)
{
    private const int Rounds = 60;
    private const int StepsPerRound = 500;
    private static readonly string[] Topics = ["a", "b", "c"];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void WhateverMembersDo_NoPartitionIsReadTwice_AndAllAreReadInTheEnd(bool isCooperative)
    {
        int seed = TestSeed.Next();
        var random = new Random(seed);
        (int upgrades, int downgrades, int mixed) = (0, 0, 0);
        for (int round = 0; round < Rounds; round++)
        {
            MixedHarness group = Run(random, isCooperative);
            (upgrades, downgrades) = (upgrades + group.Upgrades, downgrades + group.Downgrades);
            mixed += group.Consumers?.Describe(group.Image).Members.DistinctBy(member => member.IsClassic).Count() == 2 ? 1 : 0;
        }
        output.WriteLine($"{upgrades} upgrades, {downgrades} downgrades, {mixed} groups of both kinds in the end");
        Assert.True(upgrades > Rounds / 2 && downgrades > Rounds / 2 && mixed > Rounds / 6);
    }

    private static MixedHarness Run(Random random, bool isCooperative)
    {
        var group = new MixedHarness();
        group.SetTopic("a", random.Next(1, 20));
        MixedClient[] clients =
        [
            .. Enumerable.Range(0, random.Next(2, 7)).Select(number => new MixedClient(number, group, random, isCooperative)),
        ];
        // Some rounds have few KIP-848 members, so that the last one often leaves.
        int consumers = random.Next(1, 70);
        Array.ForEach(clients, client => client.Start(random.Next(100) < consumers, Choose(random)));
        int calm = random.Next(8, 60);
        for (int step = 0; step < StepsPerRound; step++)
        {
            Disturb(group, clients[random.Next(clients.Length)], consumers, calm, random);
            Check(clients);
        }
        Settle(group, clients);
        return group;
    }

    private static void Disturb(MixedHarness group, MixedClient client, int consumers, int calm, Random random)
    {
        group.HoldsWrites = random.Next(5) == 0;
        if (random.Next(5) == 0)
        {
            group.CompleteWrites();
        }
        switch (random.Next(calm))
        {
            case 0:
                client.Die();
                client.Start(random.Next(100) < consumers, Choose(random));
                break;
            case 1:
                client.Leave();
                client.Start(random.Next(100) < consumers, Choose(random));
                break;
            case 2:
                client.Subscribe(Choose(random));
                break;
            case 3:
                string topic = Topics[random.Next(Topics.Length)];
                group.SetTopic(topic, (group.Image.Find(topic)?.PartitionCount ?? 0) + random.Next(1, 5));
                break;
            case 4:
                group.Restart();
                break;
            default:
                client.Step(answerIsLost: random.Next(8) == 0);
                break;
        }
        group.Pass(random.Next(random.Next(20) == 0 ? 20_000 : 500));
    }

    // No two members ever consume the same partition at once.
    private static void Check(MixedClient[] clients)
    {
        Array.ForEach(clients, client => client.Watch());
        TopicIdPartition[] read = [.. clients.SelectMany(client => client.Owned)];
        Assert.Equal(read.Length, read.Distinct().Count());
    }

    private static void Settle(MixedHarness group, MixedClient[] clients)
    {
        group.HoldsWrites = false;
        group.CompleteWrites();
        for (int round = 0; round < 150; round++)
        {
            foreach (MixedClient client in clients)
            {
                client.Step(answerIsLost: false);
                Check(clients);
            }
            group.Pass(2_000);
        }
        Assert.Equal(GroupState.Stable, group.Group.State);
        Assert.Equal(clients.Any(client => client.IsConsumer), group.Group.Type == GroupType.Consumer);
        TopicIdPartition[] all =
        [
            .. clients
                .SelectMany(client => client.Topics)
                .Distinct()
                .Select(group.Image.Find)
                .OfType<ImageTopic>()
                .SelectMany(topic => Enumerable.Range(0, topic.PartitionCount).Select(each => new TopicIdPartition(topic.TopicId, each))),
        ];
        Assert.Equal(all.Order(), clients.SelectMany(client => client.Owned).Order());
        if (group.Consumers is not null)
        {
            Assert.All(clients, client => Assert.Equal(group.Assigned(client.Id), client.Owned));
            Assert.Equal(clients.Length, group.Consumers.Describe(group.Image).Members.Count);
        }
        group.Restart();
    }

    private static string[] Choose(Random random) => [.. Topics.Where(_ => random.Next(3) > 0)];
}
