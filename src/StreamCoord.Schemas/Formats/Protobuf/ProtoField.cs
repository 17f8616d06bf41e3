using System.Text;
using static Google.Protobuf.WireFormat;

namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>Numbered as in descriptor.proto. <c>Named</c> is a message or enum before linking.</summary>
internal enum FieldKind
{
    Named,
    Double,
    Float,
    Int64,
    UInt64,
    Int32,
    Fixed64,
    Fixed32,
    Bool,
    String,
    Group,
    Message,
    Bytes,
    UInt32,
    Enum,
    SFixed32,
    SFixed64,
    SInt32,
    SInt64,
}

/// <summary>The label as written, numbered as in descriptor.proto.</summary>
internal enum FieldLabel
{
    None,
    Optional,
    Required,
    Repeated,
}

/// <summary>A field or an extension.</summary>
internal sealed class ProtoField : ProtoNode
{
    public const int NumberMax = (1 << 29) - 1;

    public int Number { get; set; }
    public FieldLabel Label { get; set; }
    public FieldKind Kind { get; set; }
    public string TypeName { get; set; } = "";
    public string? ExtendeeName { get; init; }
    public string? CustomJsonName { get; set; }
    public OptionValue? Default { get; set; }
    public ProtoOneof? Oneof { get; init; }
    public string JsonName { get; set; } = "";
    public OptionValue? NormalDefault { get; set; }
    public ProtoMessage? Message { get; set; }
    public ProtoEnum? Enum { get; set; }
    public ProtoMessage? Extendee { get; set; }
    public bool HasPresence { get; set; }
    public bool IsRequired { get; set; }
    public bool IsPacked { get; set; }
    public bool IsDelimited { get; set; }
    public bool IsRepeated => Label == FieldLabel.Repeated;
    public bool IsMap => Message is { IsMapEntry: true };
    public bool IsNumeric => Message is null && Kind is not (FieldKind.String or FieldKind.Bytes);
    public string FullTypeName => (Message?.FullName ?? Enum?.FullName) is { } name ? "." + name : TypeName;
    public string MapEntryName => CamelCase("_" + Name) + "Entry";

    public WireType Wire =>
        Kind switch
        {
            FieldKind.Double or FieldKind.Fixed64 or FieldKind.SFixed64 => WireType.Fixed64,
            FieldKind.Float or FieldKind.Fixed32 or FieldKind.SFixed32 => WireType.Fixed32,
            FieldKind.String or FieldKind.Bytes => WireType.LengthDelimited,
            FieldKind.Message or FieldKind.Group => IsDelimited ? WireType.StartGroup : WireType.LengthDelimited,
            _ => WireType.Varint,
        };

    public static string CamelCase(string name)
    {
        if (!name.Contains('_'))
        {
            return name;
        }

        var result = new StringBuilder(name.Length);
        for (int i = 0; i < name.Length; i++)
        {
            if (name[i] != '_')
            {
                result.Append(i > 0 && name[i - 1] == '_' ? char.ToUpperInvariant(name[i]) : name[i]);
            }
        }

        return result.ToString();
    }
}
