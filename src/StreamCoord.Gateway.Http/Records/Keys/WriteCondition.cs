using StreamCoord.Partitions;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>The precondition of a write by key. At most one of its parts is set.</summary>
/// <param name="Last">The key's last record must be this one.</param>
/// <param name="HasValue">Whether the key must have a value, or must have none.</param>
internal readonly record struct WriteCondition(KeyTag? Last, bool? HasValue)
{
    /// <exception cref="RequestException">A header is malformed, or both are present.</exception>
    public static WriteCondition Of(IHeaderDictionary headers) =>
        (headers.IfMatch.Count > 0, headers.IfNoneMatch.Count > 0) switch
        {
            (false, false) => default,
            (true, false) => headers.IfMatch == "*" ? new(null, true) : new(KeyTag.Parse(headers.IfMatch.ToString()), null),
            (false, true) when headers.IfNoneMatch == "*" => new(null, false),
            (false, true) => throw new RequestException(
                GatewayErrors.InvalidRequest(
                    $"The header If-None-Match is '{headers.IfNoneMatch}', but a write takes only *. To replace a value, use If-Match."
                )
            ),
            _ => throw new RequestException(GatewayErrors.InvalidRequest("The request has If-Match and If-None-Match. Send only one.")),
        };

    /// <summary>The condition for the leader. Null if there is none, or if it depends on a read.</summary>
    public AppendCondition? ForAppend =>
        Last is { } tag ? AppendCondition.KeyOffset(tag.Offset)
        : HasValue == false ? AppendCondition.KeyAbsent
        : null;

    /// <summary>Creates the 412 error for an ETag of another topic.</summary>
    public static GatewayError FailForTopic(string topic) =>
        GatewayErrors.ConditionFailed(
            $"The ETag is of another topic, such as a deleted one named '{topic}', so nothing was written. Read the key again, and retry."
        );

    /// <summary>Creates the 412 error.</summary>
    /// <param name="partition">The key's partition.</param>
    /// <param name="topicId">The id of its topic.</param>
    /// <param name="current">The offset of the key's last record, or <see cref="Offset.None"/>.</param>
    public GatewayError Fail(TopicPartition partition, TopicId topicId, Offset current)
    {
        string place = $"partition {partition.Partition} of topic '{partition.Topic}'";
        if (current == Offset.None)
        {
            return GatewayErrors.ConditionFailed(
                $"The key has no record in {place}, so nothing was written. To create it, write on the condition that it is absent."
            );
        }
        string found = HasValue switch
        {
            true => $"The key was deleted at offset {current} in {place}",
            false => $"The key already has a value at offset {current} in {place}",
            null => $"The key's last offset in {place} is {current}, not {Last?.Offset}",
        };
        return new KeyTag(partition.Partition, current, topicId).AddTo(
            GatewayErrors.ConditionFailed($"{found}, so nothing was written. Read the key again, and retry.")
        );
    }
}
