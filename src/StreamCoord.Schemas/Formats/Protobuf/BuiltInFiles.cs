using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using Google.Type;

namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>The files that a schema can import without a reference. They are linked once, on first use.</summary>
internal static class BuiltInFiles
{
    public const string MetaPath = "confluent/meta.proto";

    private const int DepthMax = 16;
    private const string Meta = """
        syntax = "proto3";
        package confluent;
        import "google/protobuf/descriptor.proto";
        message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; }
        extend google.protobuf.FileOptions { Meta file_meta = 1088; }
        extend google.protobuf.MessageOptions { Meta message_meta = 1088; }
        extend google.protobuf.FieldOptions { Meta field_meta = 1088; }
        extend google.protobuf.EnumOptions { Meta enum_meta = 1088; }
        extend google.protobuf.EnumValueOptions { Meta enum_value_meta = 1088; }
        """;
    private const string TypeHeader = "syntax = 'proto3'; package confluent.type; ";

    public static Lazy<SymbolTable> Symbols { get; } = new(Load, LazyThreadSafetyMode.PublicationOnly);

    public static bool MayDefine(string fullName) =>
        fullName.StartsWith("google.", StringComparison.Ordinal) || fullName.StartsWith("confluent.", StringComparison.Ordinal);

    /// <summary>Whether a reference of this name is ignored. Options and the JSON mapping depend on the exact definitions.</summary>
    public static bool IsFixed(string path) =>
        path.StartsWith("google/protobuf/", StringComparison.Ordinal) && Symbols.Value.Files.ContainsKey(path);

    private static FileDescriptor[] GoogleFiles() =>
        [
            DescriptorReflection.Descriptor,
            AnyReflection.Descriptor,
            SourceContextReflection.Descriptor,
            TypeReflection.Descriptor,
            ApiReflection.Descriptor,
            DurationReflection.Descriptor,
            EmptyReflection.Descriptor,
            FieldMaskReflection.Descriptor,
            StructReflection.Descriptor,
            TimestampReflection.Descriptor,
            WrappersReflection.Descriptor,
            CalendarPeriodReflection.Descriptor,
            ColorReflection.Descriptor,
            DateReflection.Descriptor,
            DatetimeReflection.Descriptor,
            DayofweekReflection.Descriptor,
            DecimalReflection.Descriptor,
            ExprReflection.Descriptor,
            FractionReflection.Descriptor,
            IntervalReflection.Descriptor,
            LatlngReflection.Descriptor,
            LocalizedTextReflection.Descriptor,
            MoneyReflection.Descriptor,
            MonthReflection.Descriptor,
            PhoneNumberReflection.Descriptor,
            PostalAddressReflection.Descriptor,
            QuaternionReflection.Descriptor,
            TimeofdayReflection.Descriptor,
        ];

    private static SymbolTable Load()
    {
        var symbols = new SymbolTable(null);
        foreach (var descriptor in GoogleFiles())
        {
            Add(descriptor.Name, DescriptorReader.Read(descriptor.ToProto()));
        }

        AddText(MetaPath, Meta);
        AddText("confluent/type/decimal.proto", TypeHeader + "message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }");
        AddText("confluent/type/variant.proto", TypeHeader + "message Variant { bytes metadata = 1; bytes value = 2; }");

        // The path in Confluent's Python client.
        AddText("confluent/types/decimal.proto", "import public 'confluent/type/decimal.proto';");
        return symbols;

        void AddText(string path, string text) => Add(path, ProtoParser.Parse(text, DepthMax));

        void Add(string path, ProtoFile file)
        {
            (file.Name, file.IsBuiltIn) = (path, true);
            new Linker(file, symbols, new Limits(DepthMax), isStrict: false).Link();
            symbols.Files.Add(path, file);
            file.Messages.ForEach(message => message.Form = FormOf(message));
        }
    }

    private static JsonForm FormOf(ProtoMessage message) =>
        message.FullName switch
        {
            "google.protobuf.Any" => JsonForm.Any,
            "google.protobuf.Value" => JsonForm.Value,
            "google.protobuf.Timestamp" => JsonForm.Timestamp,
            "google.protobuf.Duration" => JsonForm.Duration,
            "google.protobuf.FieldMask" => JsonForm.FieldMask,
            "google.protobuf.Struct" or "google.protobuf.ListValue" => JsonForm.OnlyField,
            _ => message.File.Name == "google/protobuf/wrappers.proto" ? JsonForm.OnlyField : JsonForm.Ordinary,
        };
}
