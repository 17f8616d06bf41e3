using System.Text;
using StreamCoord.Protocol.Kafka;
using StreamCoord.Protocol.Kafka.Messages;

namespace StreamCoord.Conformance.Tests.Kafka.Paired.Requests;

/// <summary>The requests of a classic group's two members. Member b is static where the version allows it.</summary>
internal static class ClassicRequests
{
    // No member times out while a sequence runs.
    private const int TimeoutMs = 300_000;

    public static readonly RequestKind Join = RequestKind.Blocking(draw =>
    {
        string letter = Letter(draw);
        // A second join without an id would add a third member, and any of two that remain may become the leader.
        if (draw.Known.Waiting.OfType<JoinGroupRequest>().Any(join => join.MemberId.Length == 0 && LetterOf(join) == letter))
        {
            letter = letter == "a" ? "b" : "a";
        }
        // The static member keeps its topic, since Kafka does not rebalance when it restarts with another.
        byte[] subscription = Subscription(draw.Name(draw.Mostly("t0", letter == "b" ? "t0" : "t1")), letter);
        int fault = draw.Below(40);
        return new JoinGroupRequest
        {
            GroupId = fault == 0 ? "" : GroupRequests.Own(draw),
            SessionTimeoutMs = fault == 1 ? 1 : TimeoutMs,
            RebalanceTimeoutMs = TimeoutMs,
            MemberId = fault == 2 ? "x" : IdOf(draw, letter),
            GroupInstanceId = Instance(draw, letter),
            // Kafka keeps the group that it has created for this refused join, until its next periodic check.
            ProtocolType = fault == 3 && draw.IsLast ? "" : "consumer",
            Protocols = [new() { Name = fault > 20 && draw.IsLast ? "other" : "range", Metadata = subscription }],
        };
    });

    public static readonly RequestKind Sync = RequestKind.Blocking(draw =>
    {
        string letter = Letter(draw);
        (string id, int generation) = GroupRequests.Member(draw, letter);
        return new SyncGroupRequest
        {
            GroupId = GroupRequests.Any(draw),
            GenerationId = generation,
            MemberId = id,
            GroupInstanceId = Instance(draw, letter),
            ProtocolType = draw.Mostly("consumer", null, "other"),
            ProtocolName = draw.Mostly("range", null, "other"),
            Assignments = draw.Some(
                () => draw.Of("a", "b"),
                one => new SyncGroupRequest.SyncGroupRequestAssignment
                {
                    MemberId = GroupRequests.Member(draw, one).Id,
                    Assignment = new[] { (byte)draw.Below(9) },
                }
            ),
        };
    });

    public static readonly RequestKind Heartbeat = RequestKind.Read(draw =>
    {
        string letter = Letter(draw);
        (string id, int generation) = GroupRequests.Member(draw, letter);
        return new HeartbeatRequest
        {
            GroupId = GroupRequests.Any(draw),
            GenerationId = generation,
            MemberId = id,
            GroupInstanceId = Instance(draw, letter),
        };
    });

    public static readonly RequestKind Leave = RequestKind.Change(draw => new LeaveGroupRequest
    {
        GroupId = GroupRequests.Any(draw),
        MemberId = GroupRequests.Member(draw, Letter(draw)).Id,
        Members = draw.Some(
            () => Letter(draw),
            letter => new LeaveGroupRequest.MemberIdentity
            {
                MemberId = draw.Mostly(GroupRequests.Member(draw, letter).Id, ""),
                GroupInstanceId = Instance(draw, letter),
            }
        ),
    });

    /// <summary>The member that sent the request. Its letter is the subscription's user data.</summary>
    public static string LetterOf(JoinGroupRequest join) => Encoding.ASCII.GetString(join.Protocols[0].Metadata.Span[^1..]);

    private static string Letter(Draw draw) => draw.Of("a", "a", "b");

    private static string IdOf(Draw draw, string letter) =>
        draw.Known.Members.GetValueOrDefault((GroupRequests.Own(draw), letter)).Id ?? "";

    // Kafka begins a member's id with its instance id, or else with its client id.
    private static string? Instance(Draw draw, string letter) => letter == "b" && IdOf(draw, letter) is "" or ['s', ..] ? "static" : null;

    private static byte[] Subscription(string topic, string letter)
    {
        using var writer = new KafkaWriter();
        writer.WriteInt16(0);
        writer.WriteInt32(1);
        writer.WriteString(topic, flexible: false);
        writer.WriteBytes(Encoding.ASCII.GetBytes(letter), flexible: false);
        return [.. writer.Parts.SelectMany(part => part.ToArray())];
    }
}
