using System.Text.Json;

namespace StreamCoord.Schemas.Formats.Avro;

/// <summary>
/// Finds the branch that a readable value stands for. Where that would be another branch than the stored one, the value names its branch,
/// as in Avro's JSON encoding. Immutable.
/// </summary>
internal sealed class AvroUnion
{
    // Later scalars and incomplete records must name their branch, which bounds the work for one value.
    private const int TriedMax = 16;

    private readonly AvroType _type;
    private readonly Dictionary<string, AvroType> _recordsByFields = [];
    private readonly HashSet<AvroType> _bareRecords = [];

    // In the order in which they are tried: any text is a string, and a fraction is a double rather than a float.
    private readonly AvroType[] _others;

    public AvroUnion(AvroType type)
    {
        _type = type;
        AvroType[] branches = Array.FindAll(type.Children, branch => branch.Kind != AvroKind.Null);
        Only = branches is [var only] ? only : null;
        _others = [.. branches.Where(branch => branch.Kind != AvroKind.Record).OrderBy(RankOf).Take(TriedMax)];
        foreach (AvroType record in branches.Where(branch => branch.Kind == AvroKind.Record && Only is null))
        {
            bool looksNamed = record.Fields is [var single] && type.IndexOf(single.Name) >= 0;
            if (!looksNamed && _recordsByFields.TryAdd(KeyOf(record.Members), record))
            {
                _bareRecords.Add(record);
            }
        }
    }

    /// <summary>The branch of a union that merely makes one type nullable; otherwise null.</summary>
    public AvroType? Only { get; }

    /// <summary>Whether the values of a branch must name it. Null if that depends on the value.</summary>
    public bool? NeedsName(AvroType branch) =>
        branch.Kind switch
        {
            _ when branch == Only => false,
            AvroKind.Null or AvroKind.Boolean or AvroKind.String or AvroKind.Array => false,
            AvroKind.Record => !_bareRecords.Contains(branch),
            AvroKind.Map => true,
            _ => null,
        };

    /// <summary>Returns the branch for a value that is not null, and the value without any name of a branch.</summary>
    public (AvroType? Branch, JsonElement Value) Choose(JsonElement value)
    {
        if (Only is not null || value.ValueKind != JsonValueKind.Object)
        {
            return (Only ?? Array.Find(_others, branch => Accepts(branch, value)), value);
        }

        string[] names = [.. value.EnumerateObject().Select(member => member.Name)];
        if (names is [var name] && _type.IndexOf(name) is >= 0 and var index)
        {
            return (_type.Children[index], value.GetProperty(name));
        }

        AvroType? record = _recordsByFields.GetValueOrDefault(KeyOf(names))
            ?? _bareRecords.Take(TriedMax).FirstOrDefault(branch => names.All(field => branch.IndexOf(field) >= 0));
        return (record ?? Array.Find(_others, branch => branch.Kind == AvroKind.Map), value);
    }

    private static string KeyOf(IEnumerable<string> fields) => string.Join(' ', fields.Order(StringComparer.Ordinal));

    private static int RankOf(AvroType branch) =>
        branch.Kind switch
        {
            AvroKind.String or AvroKind.Boolean or AvroKind.Array or AvroKind.Map => 0,
            AvroKind.Int or AvroKind.Long when branch.Scalar == AvroScalar.Plain => 1,
            AvroKind.Double => 2,
            _ => 3,
        };

    private static bool Accepts(AvroType branch, JsonElement value) =>
        AvroScalar.ToStandard(branch, value) is { } standard
        && AvroDefaults.HasJsonType(branch.Kind, standard)
        && (branch.Kind != AvroKind.Enum || branch.IndexOf(standard.GetString()!) >= 0)
        && (branch.Kind != AvroKind.Fixed || standard.GetString()!.Length == branch.Size);
}
