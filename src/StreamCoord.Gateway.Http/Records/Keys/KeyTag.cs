using System.Globalization;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;
using StreamCoord.Client;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>The entity tag of a key's record: <c>"partition-offset-topic id"</c>. Without the id, it fits any topic of the name.</summary>
internal readonly record struct KeyTag(int Partition, Offset Offset, TopicId? TopicId)
{
    public static KeyTag Of(in ConsumedRecord record) => new(record.Partition.Partition, record.Offset, record.TopicId);

    /// <summary>Reads the value of <c>If-Match</c>.</summary>
    /// <exception cref="RequestException">It is not exactly one strong tag.</exception>
    public static KeyTag Parse(string text) =>
        text is ['"', .. var inner, '"']
        && inner.Split('-') is [var first, var second, .. var rest]
        && int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
        && long.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out long offset)
            ? rest switch
            {
                [] => new(partition, new Offset(offset), null),
                [var third] when Guid.TryParseExact(third, "N", out Guid id) => new(partition, new Offset(offset), new TopicId(id)),
                _ => throw Malformed(HeaderNames.IfMatch, text),
            }
            : throw Malformed(HeaderNames.IfMatch, text);

    /// <summary>Reads the value of <c>If-None-Match</c> of a read, which may list any tags.</summary>
    /// <exception cref="RequestException">It is not a list of tags.</exception>
    public static IList<EntityTagHeaderValue> ParseList(StringValues header) =>
        header.Count == 0 ? []
        : EntityTagHeaderValue.TryParseStrictList(header, out IList<EntityTagHeaderValue>? tags) ? tags
        : throw Malformed(HeaderNames.IfNoneMatch, header.ToString());

    public bool IsIn(IList<EntityTagHeaderValue> tags)
    {
        (string text, string withoutId) = (ToString(), (this with { TopicId = null }).ToString());
        return tags.Any(tag => tag.Tag == "*" || tag.Tag == text || tag.Tag == withoutId);
    }

    /// <summary>Adds this record to an error that depends on it.</summary>
    public GatewayError AddTo(GatewayError error) => WithPlace(error, Partition, Offset) with { ETag = ToString() };

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"\"{Partition}-{Offset.Value}{(TopicId is null ? "" : "-")}{TopicId}\"");

    private static RequestException Malformed(string header, string text) =>
        new(
            GatewayErrors.InvalidRequest(
                $"The header {header} is '{text}': expected * or one ETag of this key with its quotes, such as \"0-17\"."
            )
        );

    private static GatewayError WithPlace(GatewayError error, int partition, Offset offset) =>
        error.With(problem => problem with { Partition = partition, CurrentOffset = offset.Value });
}
