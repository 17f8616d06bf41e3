namespace StreamCoord.Api.Models;

/// <summary>The thing that a problem, change or search result is about.</summary>
/// <param name="Kind">topic, group, znode, session, broker, user, acl, quota, transaction or cluster.</param>
public sealed record Subject(string Kind, string Name);

/// <summary>Who made a change.</summary>
/// <param name="Listener">kafka, zookeeper, http, console or orleans.</param>
public sealed record Actor(string User, string Address, string Listener)
{
    /// <summary>Names the actor for people.</summary>
    public string Describe() =>
        (User == "ANONYMOUS" ? "an anonymous client" : User)
        + (Address == "unknown" ? "" : $" at {Address}")
        + Listener switch
        {
            "internal" => "",
            "orleans" => " (.NET client)",
            _ => $" ({Listener})",
        };
}

/// <summary>An entry of the audit log.</summary>
public sealed record Change(long Timestamp, Actor Actor, string Action, Subject Subject, string? Before, string? After);

/// <summary>Something that the service decided, such as a rebalance, with its reason.</summary>
public sealed record Decision(long Timestamp, Subject Subject, string Message);

/// <summary>Why something is in its current state.</summary>
/// <param name="Summary">The answer in one sentence.</param>
/// <param name="Evidence">The current facts that support it.</param>
/// <param name="Events">The newest first.</param>
public sealed record Explanation(string Summary, IReadOnlyList<string> Evidence, IReadOnlyList<Decision> Events);
