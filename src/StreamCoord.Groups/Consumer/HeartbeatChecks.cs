using StreamCoord.Groups.Consumer.Assignors;
using StreamCoord.Patterns;

namespace StreamCoord.Groups.Consumer;

/// <summary>Validates a heartbeat request without group state. Pure; returns an error, or null if it is valid.</summary>
internal static class HeartbeatChecks
{
    /// <summary>The maximum string length in characters. Any such string fits in a record's string field.</summary>
    private const int TextMax = 8_000;

    private const int TopicsMax = 100_000;
    private const int PartitionsMax = 1_000_000;

    public static GroupReply? Check(string groupId, ConsumerHeartbeatRequest request, TopicImage image)
    {
        return CheckTexts(groupId, request)
            ?? CheckEpoch(request)
            ?? (request.Epoch == GroupEpoch.Joining ? CheckJoin(request) : null)
            ?? CheckWishes(request, image);
    }

    private static GroupReply? CheckTexts(string groupId, ConsumerHeartbeatRequest request)
    {
        if (groupId.Length == 0 || request.InstanceId is "" || request.RackId is "")
        {
            return ConsumerRefusals.Illegal("The group id, instance id and rack id must not be empty strings.");
        }
        string?[] texts =
        [
            groupId,
            request.MemberId,
            request.InstanceId,
            request.RackId,
            request.ClientId,
            request.ClientHost,
            request.TopicPattern,
            request.Assignor,
        ];
        if (texts.Concat(request.TopicNames ?? []).Any(text => text?.Length > TextMax))
        {
            return ConsumerRefusals.Illegal($"Strings in the request must not exceed {TextMax} characters.");
        }
        bool isLarge = request.TopicNames?.Count > TopicsMax || request.Owned?.Sum(topic => (long)topic.Partitions.Count) > PartitionsMax;
        return isLarge ? ConsumerRefusals.Illegal($"A member is limited to {TopicsMax} topics and {PartitionsMax} partitions.") : null;
    }

    private static GroupReply? CheckEpoch(ConsumerHeartbeatRequest request)
    {
        if (request.Epoch < GroupEpoch.LeavingForRestart)
        {
            return ConsumerRefusals.Illegal($"{request.Epoch} is not a valid member epoch.");
        }
        if (request.MemberId.Length == 0 && (request.Epoch != GroupEpoch.Joining || request.RequiresMemberId))
        {
            return ConsumerRefusals.Illegal("The member id is missing.");
        }
        return request.Epoch == GroupEpoch.LeavingForRestart && request.InstanceId is null
            ? ConsumerRefusals.Illegal($"Leaving with epoch {GroupEpoch.LeavingForRestart} requires an instance id.")
            : null;
    }

    private static GroupReply? CheckJoin(ConsumerHeartbeatRequest request)
    {
        if (request.RebalanceTimeoutMs == -1)
        {
            return ConsumerRefusals.Illegal("A joining member must set a rebalance timeout.");
        }
        if (request.Owned is not { } owned || owned.Any(topic => topic.Partitions.Count > 0))
        {
            return ConsumerRefusals.Illegal("A joining member must send an empty list of owned partitions.");
        }
        return request.TopicNames is null && request.TopicPattern is null
            ? ConsumerRefusals.Illegal("A joining member must set topic names or a regular expression.")
            : null;
    }

    private static GroupReply? CheckWishes(ConsumerHeartbeatRequest request, TopicImage image)
    {
        if (request.Assignor is { } assignor && !PartitionAssignors.Contains(assignor))
        {
            return ConsumerRefusals.BadAssignor(assignor, PartitionAssignors.Names);
        }
        return
            request.TopicPattern is { Length: > 0 } pattern
            && (Re2Pattern.TryParse(pattern, out Re2Pattern? parsed) ?? parsed!.CheckCost(image.Names)) is { } problem
            ? ConsumerRefusals.BadPattern(pattern, problem)
            : null;
    }
}
