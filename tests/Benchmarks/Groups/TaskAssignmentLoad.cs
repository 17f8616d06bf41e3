using System.Diagnostics;
using StreamCoord.Groups;
using StreamCoord.Groups.Consumer;
using StreamCoord.Groups.Storage;
using StreamCoord.Groups.Streams;

namespace StreamCoord.Benchmarks.Groups;

/// <summary>
/// Times the heartbeat that assigns a streams group's 10,000 tasks to 100 members, including the encoding of its records. The first round
/// also compiles the code.
/// </summary>
internal static class TaskAssignmentLoad
{
    private const int Members = 100;
    private const int Subtopologies = 10;
    private const int Partitions = 1_000;

    public static void Run()
    {
        string[] ids = [.. Enumerable.Range(0, Subtopologies).Select(part => $"{part}")];
        var topology = new StreamsTopology(
            0,
            [.. ids.Select(id => new Subtopology(id, [$"in-{id}"], [], [], [new($"log-{id}", 0, 0, [])], []))]
        );
        TopicImage image = topology.Topics.Aggregate(TopicImage.Empty, (all, name) =>
            all.With(name, new ImageTopic(name, new TopicId(Guid.NewGuid()), Partitions))
        );
        foreach (int standbys in (int[])[0, 0, 0, 1, 1, 1, 2, 2, 2])
        {
            var group = new StreamsGroup("app", new StreamsGroupOptions());
            var settings = new StreamsGroupSettings(45_000, 5_000, InitialDelayMs: 1, standbys);
            for (int member = 1; member < Members; member++)
            {
                Join(member, nowMs: 0);
            }
            double firstMs = Join(Members, nowMs: 1);
            StreamsGroupDescription before = group.Describe(image);
            double nextMs = Join(Members + 1, nowMs: 1);
            Dictionary<string, IReadOnlyList<StreamsTask>> after = group
                .Describe(image)
                .Members.ToDictionary(each => each.MemberId, each => each.Target);
            int moved = before.Members.Sum(each => each.Target.Except(after[each.MemberId]).Count(task => !task.IsStandby));
            Console.WriteLine($"{standbys} standbys: assigned in {firstMs:N1} ms; one more member moves {moved} tasks in {nextMs:N1} ms");

            double Join(int member, long nowMs)
            {
                long start = Stopwatch.GetTimestamp();
                var request = new StreamsHeartbeatRequest($"member-{member}", GroupEpoch.Joining)
                {
                    Topology = topology,
                    Member = new StreamsMember($"process-{(member - 1) / 4}", 300_000, 0),
                    Owned = [],
                };
                group.Heartbeat(request, image, settings, nowMs);
                _ = group.TakeChanges().Sum(change => StreamsGroupRecords.Value(change)?.Length);
                return Stopwatch.GetElapsedTime(start).TotalMilliseconds;
            }
        }
    }
}
