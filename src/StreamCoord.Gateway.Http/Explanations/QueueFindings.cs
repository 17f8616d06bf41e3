using StreamCoord.Api;
using StreamCoord.Api.Models;

namespace StreamCoord.Gateway.Http.Explanations;

/// <summary>Explains why a share group has unfinished records. Pure.</summary>
internal static class QueueFindings
{
    public static Explanation Of(QueueDetail detail, IReadOnlyList<OpenTransaction> open)
    {
        string[] facts =
        [
            .. detail
                .Partitions.Where(each => each.Problem is not null)
                .Take(5)
                .Select(each => $"{each.Topic}-{each.Partition}: {each.Problem}"),
            .. detail.Queue.Figures is { } figures ? Describe(detail, figures, open) : [],
        ];
        return new(facts[0], facts[1..], []);
    }

    private static IEnumerable<string> Describe(QueueDetail detail, QueueFigures figures, IReadOnlyList<OpenTransaction> open)
    {
        if (figures.Blocked > 0)
        {
            OpenTransaction? oldest = open.FirstOrDefault(transaction =>
                detail.Partitions.Any(each =>
                    each.Figures?.Blocked > 0 && transaction.Partition == new TopicPartition(each.Topic, each.Partition)
                )
            );
            yield return $"The workers cannot read {Records(figures.Blocked)} behind {oldest?.Describe() ?? "an open transaction"}.";
        }
        yield return figures switch
        {
            { Depth: 0 } => "The queue is empty.",
            { Ready: > 0, InFlight: 0 } => $"No worker is taking the {Records(figures.Ready)} that it could have.",
            { Ready: > 0 } => $"The workers are busy with {Records(figures.InFlight)}. More workers could take {figures.Ready} others.",
            { InFlight: 0 } => "No record is ready.",
            _ => $"The workers keep up: they hold {Records(figures.InFlight)}, and no other is ready.",
        };
        if (figures.Waiting > 0)
        {
            yield return $"Waiting for a delay to end: {Records(figures.Waiting)}.";
        }
        if (figures.Withheld > 0)
        {
            yield return $"Waiting for an earlier record with the same key: {Records(figures.Withheld)}.";
        }
        if (figures.Failures > 0)
        {
            yield return $"It has given up on {Records(figures.Failures)}. "
                + (detail.DeadLetterTopic is { } topic ? $"Its dead letters go to '{topic}'." : "It has no dead letter topic.");
        }
        if (figures.Deleted > 0)
        {
            yield return $"Deleted from the topic before they were finished: up to {Records(figures.Deleted)}.";
        }
    }

    private static string Records(long count) => Counted.Of(count, "record");
}
