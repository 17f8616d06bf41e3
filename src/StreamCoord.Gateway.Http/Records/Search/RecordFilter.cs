using System.Text;
using StreamCoord.Gateway.Http.Schemas;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>The conditions that a record must all meet. Not thread-safe.</summary>
internal sealed class RecordFilter
{
    private readonly TextCondition? _text;
    private readonly JsonCondition? _json;
    private readonly byte[]? _key;

    // The name, and optionally the value.
    private readonly byte[][]? _header;
    private readonly long? _toMs;

    public RecordFilter(HttpContext context)
    {
        _text = RequestParameters.Query(context, "text") is { Length: > 0 } text ? new TextCondition(text) : null;
        _json = RequestParameters.Query(context, "json") is { } json ? ParseJson(json) : null;
        _key = RequestParameters.Query(context, "key") is { } key ? Encoding.UTF8.GetBytes(key) : null;
        _header = RequestParameters.Query(context, "header")?.Split('=', 2).Select(Encoding.UTF8.GetBytes).ToArray();
        FromMs = RequestParameters.OptionalNumber(context, "from");
        _toMs = RequestParameters.OptionalNumber(context, "to");
    }

    public long? FromMs { get; }

    public bool Matches(in RecordSlice record, RecordDecoder decoder, string topic) =>
        !(record.TimestampMs < FromMs || record.TimestampMs >= _toMs)
        && (_key is null || (record.Key is { } key && key.Span.SequenceEqual(_key)))
        && (_header is null || HasHeader(record, _header))
        && ((_text is null && _json is null) || HasContent(record, decoder, topic));

    private static JsonCondition ParseJson(string text) =>
        JsonCondition.TryParse(text)
        ?? throw new RequestException(
            GatewayErrors.InvalidRequest(
                $"'{text}' is not a JSON condition. Specify a path such as $.customer.id or $.items[*].name, optionally followed by "
                    + "==, !=, <, <=, > or >= and a number, a quoted string, true, false or null."
            )
        );

    private static bool HasHeader(in RecordSlice record, byte[][] wanted)
    {
        foreach (RecordHeaderView header in record.Headers)
        {
            if (header.NameUtf8.SequenceEqual(wanted[0]) && (wanted.Length == 1 || header.Value.Span.SequenceEqual(wanted[1])))
            {
                return true;
            }
        }
        return false;
    }

    private static bool HasText(in RecordSlice record, TextCondition text)
    {
        foreach (RecordHeaderView header in record.Headers)
        {
            if (text.Matches(header.Value.Span))
            {
                return true;
            }
        }
        return text.Matches(record.Key.GetValueOrDefault().Span) || text.Matches(record.Value.GetValueOrDefault().Span);
    }

    private bool HasContent(in RecordSlice record, RecordDecoder decoder, string topic)
    {
        byte[]? key = decoder.Decode(topic, record, isKey: true)?.Json;
        byte[]? value = decoder.Decode(topic, record, isKey: false)?.Json;
        return (
                _text is null
                || HasText(record, _text)
                || (key is not null && _text.Matches(key))
                || (value is not null && _text.Matches(value))
            )
            && (_json is null || _json.Matches(value ?? record.Value.GetValueOrDefault().Span) || (key is not null && _json.Matches(key)));
    }
}
