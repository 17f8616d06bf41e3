using System.Globalization;
using System.Text.Json;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>
/// Parses the body of POST /v1/znodes:multi, <c>{"ops":[…]}</c>, token by token, so that operation and size limits are checked before
/// memory is allocated. Used by one request.
/// </summary>
internal ref struct MultiBody
{
    private readonly ZNodeOptions _options;
    private readonly List<WriteOperation> _operations = [];
    private Utf8JsonReader _json;
    private long _bytes;

    private MultiBody(ReadOnlySpan<byte> json, ZNodeOptions options)
    {
        _json = new Utf8JsonReader(StrictText.WithoutMark(json));
        _options = options;
    }

    /// <summary>Parses the operations of a complete body.</summary>
    /// <exception cref="RequestException">The body is malformed or exceeds a limit.</exception>
    public static IReadOnlyList<WriteOperation> Read(ReadOnlySpan<byte> json, ZNodeOptions options) => Read(json, options, isWhole: true);

    /// <summary>Parses an array of operations embedded in another body.</summary>
    /// <exception cref="RequestException">The array is malformed or exceeds a limit.</exception>
    public static IReadOnlyList<WriteOperation> ReadOperations(ReadOnlySpan<byte> array, ZNodeOptions options) =>
        Read(array, options, isWhole: false);

    private static List<WriteOperation> Read(ReadOnlySpan<byte> json, ZNodeOptions options, bool isWhole)
    {
        var body = new MultiBody(json, options);
        try
        {
            return isWhole ? body.ReadAll()
                : body._json.Read() ? body.ReadArray()
                : [];
        }
        catch (JsonException exception)
        {
            throw new RequestException(FailureTranslation.InvalidJson(exception) with { Code = nameof(ZNodeError.MarshallingError) });
        }
        catch (InvalidOperationException)
        {
            throw Malformed("a string is not valid UTF-8 or UTF-16.");
        }
    }

    /// <summary>Returns an operation's JSON name.</summary>
    public static string WordOf(WriteOperation operation) =>
        operation switch
        {
            CreateOperation => "create",
            SetDataOperation => "set",
            DeleteOperation => "delete",
            _ => "check",
        };

    private List<WriteOperation> ReadAll()
    {
        bool isMulti =
            _json.Read()
            && _json.TokenType == JsonTokenType.StartObject
            && _json.Read()
            && _json.TokenType == JsonTokenType.PropertyName
            && _json.ValueTextEquals("ops"u8)
            && _json.Read()
            && _json.TokenType == JsonTokenType.StartArray;
        if (!isMulti)
        {
            throw Malformed("""expected {"ops":[…]}.""");
        }
        ReadArray();
        if (!_json.Read() || _json.TokenType != JsonTokenType.EndObject || _json.Read())
        {
            throw Malformed("""its only member must be "ops".""");
        }
        return _operations;
    }

    private List<WriteOperation> ReadArray()
    {
        while (_json.Read() && _json.TokenType != JsonTokenType.EndArray)
        {
            if (_operations.Count == _options.MultiOperationsMax)
            {
                throw new RequestException(
                    ZNodeErrors.TooLarge(
                        $"A multi must not exceed {_options.MultiOperationsMax} operations "
                            + $"(StreamCoord:ZNodes:{nameof(ZNodeOptions.MultiOperationsMax)}). Send less at a time."
                    )
                );
            }
            _operations.Add(ReadOperation().ToOperation(_operations.Count));
        }
        return _operations;
    }

    private MultiEntry ReadOperation()
    {
        if (_json.TokenType != JsonTokenType.StartObject)
        {
            throw Malformed($"operation {_operations.Count} is not an object.");
        }
        var entry = new MultiEntry();
        while (_json.Read() && _json.TokenType == JsonTokenType.PropertyName)
        {
            string member = _json.GetString()!;
            _json.Read();
            switch (member)
            {
                case "op":
                    entry.Op = Text(member);
                    break;
                case "path":
                    Count(_json.ValueSpan.Length);
                    entry.Path = Text(member);
                    break;
                case "mode":
                    entry.Mode = Text(member);
                    break;
                case "data_base64":
                    entry.Data = Data();
                    break;
                case "version":
                    entry.Version =
                        _json.TokenType == JsonTokenType.Number && _json.TryGetInt32(out int version) ? version : throw WrongMember(member);
                    break;
                case "ttl_ms":
                    entry.TtlMs =
                        _json.TokenType == JsonTokenType.Number && _json.TryGetInt64(out long ttlMs) ? ttlMs : throw WrongMember(member);
                    break;
                case "acl":
                    entry.Acl = Acl(member);
                    break;
                default:
                    throw WrongMember(member);
            }
        }
        return entry;
    }

    private readonly string Text(string member) => _json.TokenType == JsonTokenType.String ? _json.GetString()! : throw WrongMember(member);

    private byte[]? Data()
    {
        if (_json.TokenType == JsonTokenType.Null)
        {
            return null;
        }
        ReadOnlySpan<byte> base64 = _json.ValueSpan;
        int bytes = (base64.Length / 4 * 3) - (base64.Length - base64.TrimEnd((byte)'=').Length);
        if (bytes > _options.DataBytesMax)
        {
            throw new RequestException(
                ZNodeErrors.TooLarge(
                    $"Operation {_operations.Count} has more than {_options.DataBytesMax} bytes of data "
                        + $"(StreamCoord:ZNodes:{nameof(ZNodeOptions.DataBytesMax)})."
                )
            );
        }
        Count(bytes);
        return _json.TokenType == JsonTokenType.String && _json.TryGetBytesFromBase64(out byte[]? data)
            ? data
            : throw WrongMember("data_base64");
    }

    private List<AclEntry> Acl(string member)
    {
        var acl = new List<AclEntry>();
        if (_json.TokenType != JsonTokenType.StartArray)
        {
            throw WrongMember(member);
        }
        while (_json.Read() && _json.TokenType != JsonTokenType.EndArray)
        {
            acl.Add(AclText.Parse(Text(member)));
        }
        return acl;
    }

    private void Count(int bytes)
    {
        _bytes += bytes;
        if (_bytes > _options.MultiBytesMax)
        {
            throw new RequestException(
                ZNodeErrors.TooLarge(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"A multi must not exceed {_options.MultiBytesMax} bytes of paths and data "
                            + $"(StreamCoord:ZNodes:{nameof(ZNodeOptions.MultiBytesMax)}). Send less at a time."
                    )
                )
            );
        }
    }

    private readonly RequestException WrongMember(string member) =>
        Malformed($"the member '{member}' of operation {_operations.Count} is unknown or has an invalid value.");

    private static RequestException Malformed(string reason) =>
        new(ZNodeErrors.Of(ZNodeError.MarshallingError, $"Invalid multi body: {reason}"));
}
