using System.Globalization;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>The entity tag of a key's record: <c>"partition-offset"</c>.</summary>
internal readonly record struct KeyTag(int Partition, Offset Offset)
{
    /// <summary>Reads the value of <c>If-Match</c>.</summary>
    /// <exception cref="RequestException">It is not exactly one strong tag.</exception>
    public static KeyTag Parse(string text) =>
        text is ['"', .. var inner, '"']
        && inner.Split('-') is [var first, var second]
        && int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
        && long.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out long offset)
            ? new(partition, new Offset(offset))
            : throw Malformed(HeaderNames.IfMatch, text);

    /// <summary>Reads the value of <c>If-None-Match</c> of a read, which may list any tags.</summary>
    /// <exception cref="RequestException">It is not a list of tags.</exception>
    public static IList<EntityTagHeaderValue> ParseList(StringValues header) =>
        header.Count == 0 ? []
        : EntityTagHeaderValue.TryParseStrictList(header, out IList<EntityTagHeaderValue>? tags) ? tags
        : throw Malformed(HeaderNames.IfNoneMatch, header.ToString());

    public bool IsIn(IList<EntityTagHeaderValue> tags)
    {
        string text = ToString();
        return tags.Any(tag => tag.Tag == "*" || tag.Tag == text);
    }

    /// <summary>Adds this record to an error that depends on it.</summary>
    public GatewayError AddTo(GatewayError error) =>
        error with
        {
            ETag = ToString(),
            Extensions = [("partition", Partition), ("current_offset", Offset.Value)],
        };

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"\"{Partition}-{Offset.Value}\"");

    private static RequestException Malformed(string header, string text) =>
        new(
            GatewayErrors.InvalidRequest(
                $"The header {header} is '{text}': expected * or one ETag of this key with its quotes, such as \"0-17\"."
            )
        );
}
