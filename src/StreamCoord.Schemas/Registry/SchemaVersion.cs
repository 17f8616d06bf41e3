using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using StreamCoord.Schemas.Formats;

namespace StreamCoord.Schemas.Registry;

/// <summary>One version of a subject. Its text is kept as UTF-8, which halves the memory of the registry.</summary>
internal sealed record SchemaVersion(
    string Subject,
    int Version,
    int Id,
    byte[] Utf8,
    SchemaType Type = SchemaType.Avro,
    SchemaReference[]? References = null,
    SchemaMetadata? Metadata = null,
    RuleSet? RuleSet = null,
    bool Deleted = false,
    byte[]? Md5 = null
)
{
    /// <summary>The <c>$comment</c> with which a JSON Schema begins if it was inferred for a table.</summary>
    public const string InferredComment = "Inferred from records without a schema id";

    private static readonly byte[] InferredStart = Encoding.UTF8.GetBytes($"{{\"$comment\":\"{InferredComment}\"");

    [ThreadStatic]
    private static IncrementalHash? _md5;

    [JsonIgnore]
    public string Schema
    {
        get => Encoding.UTF8.GetString(Utf8);
        init => Utf8 = Encoding.UTF8.GetBytes(value);
    }

    /// <summary>Set, like the next two, when the record is applied.</summary>
    [JsonIgnore]
    public Guid Guid { get; init; }

    [JsonIgnore]
    public long TimestampMs { get; init; }

    /// <summary>True if another registry wrote it, so that its text may not be canonical.</summary>
    [JsonIgnore]
    public bool IsForeign { get; init; }

    [JsonIgnore]
    public string Context => SubjectNames.ContextOf(Subject);

    /// <summary>Whether it describes plain JSON, whose consumers expect no schema id.</summary>
    public bool IsInferred() => Utf8.AsSpan().StartsWith(InferredStart);

    public bool HasContentOf(SchemaVersion other) => HasTextOf(other) && HasContractOf(other) && HasReferencesOf(other);

    public bool HasTextOf(SchemaVersion other) => Utf8.AsSpan().SequenceEqual(other.Utf8);

    public bool HasReferencesOf(SchemaVersion other) => References.AsSpan().SequenceEqual(other.References);

    public bool HasContractOf(SchemaVersion other) =>
        Type == other.Type && ((Metadata == other.Metadata && RuleSet == other.RuleSet) || ContractText() == other.ContractText());

    /// <summary>The content's hash, which record headers use in place of the id.</summary>
    public Guid ComputeGuid()
    {
        var bytes = new ArrayBufferWriter<byte>();
        foreach (SchemaReference reference in References ?? [])
        {
            Add(reference.Name, reference.Subject);
            BinaryPrimitives.WriteInt32BigEndian(bytes.GetSpan(sizeof(int)), reference.Version);
            bytes.Advance(sizeof(int));
        }
        if (Metadata is not null)
        {
            Add([
                "\u0001",
                .. Metadata.Tags?.SelectMany(pair => pair.Value.Prepend(pair.Key)) ?? [],
                .. Flatten(Metadata.Properties),
                .. Metadata.Sensitive ?? [],
            ]);
        }
        if (RuleSet is not null)
        {
            Add("\u0001");
            foreach (Rule rule in RuleSet.All())
            {
                Add([rule.Name, rule.Doc, rule.Kind, rule.Mode, rule.Type, .. rule.Tags ?? [], .. Flatten(rule.Params)]);
                Add(rule.Expr, rule.OnSuccess, rule.OnFailure, rule.Disabled == true ? "\u0001" : "\0");
            }
            Add(RuleSet.EnableAt);
        }
        // The wire format defines the GUID as MD5. Ids are shared only after comparing the contents.
        _md5 ??= IncrementalHash.CreateHash(HashAlgorithmName.MD5);
        _md5.AppendData(Utf8);
        _md5.AppendData(bytes.WrittenSpan);
        byte[] hash = _md5.GetHashAndReset();
        return new Guid(Md5?.Length == hash.Length ? Md5 : hash, bigEndian: true);

        void Add(params ReadOnlySpan<string?> texts)
        {
            foreach (string? text in texts)
            {
                Encoding.UTF8.GetBytes(text, bytes);
            }
        }
    }

    private static IEnumerable<string> Flatten(IReadOnlyDictionary<string, string>? pairs) =>
        pairs?.SelectMany(pair => new[] { pair.Key, pair.Value }) ?? [];

    private string ContractText() =>
        JsonSerializer.Serialize(new SchemaRequest(Metadata: Metadata, RuleSet: RuleSet), RegistryJson.Default.SchemaRequest);
}

/// <summary>Maps a type name, URI or import path to a registered version.</summary>
internal sealed record SchemaReference(string Name, string Subject, int Version);
