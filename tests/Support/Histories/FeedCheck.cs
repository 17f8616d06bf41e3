using StreamCoord.ZNodes;

namespace StreamCoord.TestSupport.Histories;

/// <summary>A change topic, and a watch of the C# client, deliver every change once and in order.</summary>
internal static class FeedCheck
{
    /// <param name="name">Names the feed.</param>
    /// <param name="feed">What it has delivered.</param>
    /// <param name="owed">The acknowledged changes that it must have.</param>
    public static IEnumerable<string> Run(string name, IReadOnlyList<Change> feed, IEnumerable<Change> owed) =>
        [
            .. from pair in feed.Zip(feed.Skip(1))
            where pair.Second.Zxid < pair.First.Zxid
            select $"{name} has {pair.Second} after {pair.First}.",
            .. feed.CountBy(change => change).Where(each => each.Value > 1).Select(each => $"{name} repeats {each.Key}."),
            .. owed.Except(feed).Select(change => $"{name} lacks {change}."),
        ];

    /// <summary>Finds the existing znodes that a reader of the whole feed takes for deleted, or does not know.</summary>
    public static IEnumerable<string> FindAbsent(string name, IReadOnlyList<Change> feed, IEnumerable<string> present) =>
        present
            .Except(feed.GroupBy(change => change.Path).Where(each => each.Last().Type != WatchEventType.Deleted).Select(each => each.Key))
            .Select(path => $"{name} does not show that {path} exists.");
}
