namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>Checks the language rules that Protobuf runtimes enforce when they load a descriptor.</summary>
internal static class Validator
{
    public static SchemaException Invalid(ProtoNode node, string remedy) =>
        new(
            node is ProtoFile
                ? $"The file is invalid: {remedy}."
                : $"'{node.FullName[..Math.Min(node.FullName.Length, Limits.NameLengthMax)]}' is invalid: {remedy}."
        );

    public static void Require(bool condition, ProtoNode node, string remedy)
    {
        if (!condition)
        {
            throw Invalid(node, remedy);
        }
    }

    /// <summary>Applies to stored schemas too, because the codecs and the printer rely on it.</summary>
    public static void ValidateMap(ProtoField field, ProtoMessage entry)
    {
        Require(field is { IsRepeated: true, Oneof: null, ExtendeeName: null }, field, "declare the map as an ordinary field of a message");
        Require(
            entry
                is {
                    Fields: [{ Number: 1, IsRepeated: false }, { Number: 2, IsRepeated: false }],
                    Messages: [],
                    Enums: [],
                    Extensions: [],
                    Oneofs: []
                },
            entry,
            "give the map entry only a key with number 1 and a value with number 2"
        );
        Require(
            Scalars.KindOf(entry.Fields[0].TypeName) is not (FieldKind.Named or FieldKind.Float or FieldKind.Double or FieldKind.Bytes),
            field,
            "use an integer, bool or string as the map key"
        );
    }

    public static void Validate(ProtoFile file, Limits limits)
    {
        Require(file.Imports.DistinctBy(import => import.Path).Count() == file.Imports.Count, file, "list each import once");
        foreach (var node in file.Nodes)
        {
            Require(file.IsEdition || ProtoOption.Find(node.NormalOptions, "features") is null, node, "use features only in editions");
            switch (node)
            {
                case ProtoMessage message:
                    ValidateMessage(message);
                    break;
                case ProtoField field:
                    ValidateField(field, limits);
                    break;
                case ProtoEnum type:
                    ValidateEnum(type);
                    break;
                case ProtoOneof oneof:
                    Require(oneof.Fields.Count > 0, oneof, "add a field to the oneof");
                    break;
            }
        }
    }

    private static void ValidateMessage(ProtoMessage message)
    {
        List<NumberRange> ranges = [.. message.Reserved.Ranges, .. message.ExtensionRanges.Select(range => range.Range)];
        Require(ranges.TrueForAll(range => range is { First: >= 1, Last: <= ProtoField.NumberMax }), message, "use ranges from 1 to max");
        Require(!message.File.IsProto3 || message.ExtensionRanges.Count == 0, message, "remove the extension ranges, or use proto2");
        Require(
            message.File.IsProto2 || message.Fields.DistinctBy(field => field.JsonName).Count() == message.Fields.Count,
            message,
            "give each field a different JSON name"
        );
        ValidateReserved(
            message,
            ranges,
            message.ByNumber.Keys,
            message.Reserved.Names.Intersect(message.Fields.Select(field => field.Name))
        );
    }

    private static void ValidateEnum(ProtoEnum type)
    {
        Require(type.Constants.Count > 0, type, "add a constant to the enum");
        Require(type.IsClosed || type.Constants[0].Number == 0, type, "give the first constant the number 0");
        Require(
            type.Names.Count == type.Constants.Count || ProtoOption.Find(type.NormalOptions, "allow_alias") is WordValue { Text: "true" },
            type,
            "give each constant a different number, or set allow_alias"
        );
        ValidateReserved(type, type.Reserved.Ranges, type.Names.Keys, type.Reserved.Names.Where(type.Numbers.ContainsKey));
    }

    private static void ValidateReserved(ProtoNode node, List<NumberRange> ranges, IEnumerable<int> numbers, IEnumerable<string> usedNames)
    {
        if (usedNames.FirstOrDefault() is { } name)
        {
            throw Invalid(node, $"do not use the reserved name '{name}'");
        }

        long last = long.MinValue;
        foreach (var range in ranges.Concat(numbers.Select(number => new NumberRange(number, number))).OrderBy(range => range.First))
        {
            Require(range.First <= range.Last, node, "start each range with its lower number");
            last = range.First > last ? range.Last : throw Invalid(node, $"do not use the reserved number {range.First} again");
        }
    }

    private static void ValidateField(ProtoField field, Limits limits)
    {
        var file = field.File;
        Require(field.Number is < 19000 or > 19999, field, "use a number outside 19000 to 19999, which Protobuf reserves");
        Require(field.Oneof is null || field.Label == FieldLabel.None, field, "remove the label from the field in the oneof");
        Require(file.IsProto2 || field.Label != FieldLabel.Required, field, "remove 'required', or use proto2");
        Require(!file.IsEdition || field.Label != FieldLabel.Optional, field, "remove 'optional', which editions do not have");
        Require(!file.IsProto3 || field.Extendee is not null || field.Enum is not { IsClosed: true }, field, "use an open enum in proto3");
        Require(
            field.IsPacked || ProtoOption.Find(field.NormalOptions, "packed") is not WordValue { Text: "true" },
            field,
            "set 'packed' only on repeated numbers"
        );
        if (field.Default is not null)
        {
            Require(!file.IsProto3 && field.HasPresence, field, "remove the default, which this kind of field cannot have");
            Require(field.NormalDefault is not null, field, "use a default of the field's type");
        }

        if (field.Extendee is { } extendee)
        {
            limits.Spend(extendee.ExtensionRanges.Count);
            Require(
                extendee.ExtensionRanges.Exists(range => range.Range.First <= field.Number && field.Number <= range.Range.Last),
                field,
                "use a number in an extension range of the extended message"
            );
        }
    }
}
