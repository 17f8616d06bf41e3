using System.Text;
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
    private readonly bool _guessesFormats;

    public RecordFilter(HttpContext context)
    {
        _text = RequestParameters.Query(context, "text") is { Length: > 0 } text ? new TextCondition(text) : null;
        _json = RequestParameters.Query(context, "json") is { } json ? ParseJson(json) : null;
        _key = RequestParameters.Query(context, "key") is { } key ? Encoding.UTF8.GetBytes(key) : null;
        _header = RequestParameters.Query(context, "header")?.Split('=', 2).Select(Encoding.UTF8.GetBytes).ToArray();
        _guessesFormats = RecordFormats.Of(context) == default;
        FromMs = RequestParameters.OptionalTime(context, "from");
        _toMs = RequestParameters.OptionalTime(context, "to");
    }

    public long? FromMs { get; }

    public byte[]? Key => _key;

    /// <summary>Whether <see cref="Matches"/> can return null.</summary>
    public bool Decodes => _key is not null || _text is not null || _json is not null;

    public IEnumerable<string> Warnings => _json?.Warnings ?? [];

    /// <summary>
    /// A quick test for most records of a text search. If a record reads as its own bytes, and those lack the text, it needs no decoding.
    /// </summary>
    public bool PlainlyLacksText(in RecordSlice record) =>
        _text is { IsHex: false } text
        && _guessesFormats
        && record.HeaderCount == 0
        && PlainlyLacks(record.Value.GetValueOrDefault().Span, text)
        && PlainlyLacks(record.Key.GetValueOrDefault().Span, text);

    /// <summary>Returns null if the outcome depends on a key or value that cannot be decoded.</summary>
    public bool? Matches(in RecordSlice record, SearchedPart key, SearchedPart value)
    {
        if (record.TimestampMs < FromMs || record.TimestampMs >= _toMs || (_header is not null && !HasHeader(record, _header)))
        {
            return false;
        }
        key.MoveTo(record);
        value.MoveTo(record, _text is null ? _json?.Members : null);
        bool? isMatch = _key is null ? true : key.IsEqualTo(_key);
        if (isMatch != false && _text is not null && !HasHeaderText(record, _text))
        {
            isMatch &= key.Contains(_text) | value.Contains(_text);
        }
        return isMatch == false || _json is null ? isMatch : isMatch & _json.Evaluate(key, value);
    }

    // A schema id begins with 0 or 1. Other bytes that are not text read as a number or a UUID if they have its size.
    private static bool PlainlyLacks(ReadOnlySpan<byte> part, TextCondition text) =>
        part is not [0 or 1, ..] && (ByteFormats.OfSize(part.Length) == ByteFormat.Hex || ByteFormats.IsText(part)) && !text.Matches(part);

    private static JsonCondition ParseJson(string text) =>
        JsonCondition.TryParse(text)
        ?? throw new RequestException(
            GatewayErrors.InvalidRequest(
                $"'{text}' is not a JSON condition. Specify a path such as $.customer.id or $.items[*].name, optionally followed by "
                    + "==, !=, <, <=, > or >= and a number, a quoted string, true, false or null. Combine them with and, or and not."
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

    private static bool HasHeaderText(in RecordSlice record, TextCondition text)
    {
        foreach (RecordHeaderView header in record.Headers)
        {
            if (text.Matches(header.Value.Span))
            {
                return true;
            }
        }
        return false;
    }
}
