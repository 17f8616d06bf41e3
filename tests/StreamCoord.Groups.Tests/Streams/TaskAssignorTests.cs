using StreamCoord.Groups.Streams;
using StreamCoord.TestSupport;
using static StreamCoord.Groups.Tests.Streams.StreamsHarness;

namespace StreamCoord.Groups.Tests.Streams;

public sealed class TaskAssignorTests
{
    [Fact]
    public void AnyHistoryOfMembers_GetsBalancedAssignments_AndANewMemberMovesOnlyItsShare()
    {
        var random = new Random(TestSeed.Next());
        for (int round = TestSeed.Repetitions(400); round > 0; round--)
        {
            StreamsTask[] tasks = Tasks([.. Enumerable.Range(0, random.Next(1, 5)).Select(_ => random.Next(1, 20))]);
            (int standbys, List<AssignedMember> members) = (random.Next(3), []);
            for (int step = 0; step < 15; step++)
            {
                bool joins = members.Count < 2 || random.Next(3) > 0;
                if (joins)
                {
                    members.Insert(random.Next(members.Count + 1), new AssignedMember($"p{random.Next(5)}", []));
                }
                else
                {
                    members.RemoveAt(random.Next(members.Count));
                }
                List<AssignedMember> next = Assign(members, tasks, standbys);

                AssertValid(next, tasks, standbys);
                Assert.InRange(CountMoved(members, next), 0, joins ? (tasks.Length + members.Count - 1) / members.Count : tasks.Length);
                Assert.Equal(0, CountMoved(next, Assign(next, tasks, standbys)));
                members = next;
            }
        }
    }

    [Fact]
    public void OneMoreThanAHundredMembers_TakesItsShareOfTenThousandTasks()
    {
        StreamsTask[] tasks = Tasks([.. Enumerable.Repeat(1_000, 10)]);
        List<AssignedMember> before = Assign(
            [.. Enumerable.Range(0, 100).Select(index => new AssignedMember($"p{index / 4}", []))],
            tasks,
            1
        );
        before.Add(new AssignedMember("new", []));

        List<AssignedMember> after = Assign(before, tasks, 1);

        AssertValid(after, tasks, 1);
        Assert.Equal(99, CountMoved(before, after));
    }

    [Fact]
    public void EachMember_GetsAndKeepsAMixOfSubtopologies()
    {
        Assert.Equal(["0_0 1_0", "0_1 1_1"], Shown(Assign([new("a", []), new("b", [])], Tasks(2, 2))));
        Assert.Equal(["0_0 0_1 1_0 1_1", "0_2 0_3 1_2 1_3"], Shown(Assign([new("a", [.. Tasks(4, 4)]), new("b", [])], Tasks(4, 4))));
    }

    [Fact]
    public void FewerTasksThanThreads_AreSpreadOverTheInstances()
    {
        List<AssignedMember> first = Assign([.. Enumerable.Repeat(new AssignedMember("a", []), 4)], Tasks(4));

        List<AssignedMember> both = Assign([.. first, .. Enumerable.Repeat(new AssignedMember("b", []), 4)], Tasks(4));

        Assert.Equal([2, 2], both.GroupBy(member => member.ProcessId, (_, threads) => threads.Sum(thread => thread.Previous.Count)));
    }

    [Fact]
    public void TheTasksOfALostInstance_GoToItsStandbys()
    {
        StreamsTask[] tasks = Tasks(12);
        List<AssignedMember> before = Assign([new("a", []), new("b", []), new("c", [])], tasks, 1)[1..];

        List<AssignedMember> after = Assign(before, tasks, 1);

        Assert.All(before.Zip(after), each =>
            Assert.Subset(
                each.First.Previous.Select(task => task.Active).ToHashSet(),
                each.Second.Previous.Where(task => !task.IsStandby).ToHashSet()
            )
        );
    }

    // Subtopology "1" has no state.
    private static bool HasState(StreamsTask task) => task.Subtopology != "1";

    private static StreamsTask[] Tasks(params int[] counts) =>
        [.. counts.SelectMany((count, part) => Enumerable.Range(0, count).Select(partition => new StreamsTask($"{part}", partition)))];

    private static List<AssignedMember> Assign(List<AssignedMember> members, StreamsTask[] tasks, int standbys = 0) =>
        [.. members.Zip(TaskAssignor.Assign(members, tasks, HasState, standbys), (member, target) => member with { Previous = target })];

    private static string?[] Shown(List<AssignedMember> members) => [.. members.Select(member => Show(member.Previous))];

    private static int CountMoved(List<AssignedMember> before, List<AssignedMember> after) =>
        before.Zip(after).Sum(each => each.First.Previous.Count(task => !task.IsStandby && !each.Second.Previous.Contains(task)));

    private static void AssertValid(List<AssignedMember> members, StreamsTask[] tasks, int standbys)
    {
        ILookup<string, StreamsTask> byProcess = members
            .SelectMany(member => member.Previous, (member, task) => (member.ProcessId, task))
            .ToLookup(each => each.ProcessId, each => each.task);
        int copies = Math.Min(standbys, members.DistinctBy(member => member.ProcessId).Count() - 1);
        IEnumerable<StreamsTask> expected = tasks.Concat(tasks.Where(HasState).SelectMany(task => Enumerable.Repeat(task.Standby, copies)));
        int[] counts = [.. members.Select(member => member.Previous.Count(task => !task.IsStandby))];

        Assert.Equal(expected.Order(), byProcess.SelectMany(own => own).Order());
        Assert.InRange(counts.Max() - counts.Min(), 0, 1);
        Assert.All(byProcess, own => Assert.Equal(own.Count(), own.DistinctBy(task => task.Active).Count()));
    }
}
