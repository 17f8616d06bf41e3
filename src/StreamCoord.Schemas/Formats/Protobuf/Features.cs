namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>The encoding rules that a declaration gets from its syntax or edition and from the options around it.</summary>
internal readonly record struct Features(string Presence, string Repeated, string Messages, string Enums)
{
    public static void Apply(ProtoFile file) =>
        new Features(
            file.IsProto3 ? "IMPLICIT" : "EXPLICIT",
            file.IsProto2 ? "EXPANDED" : "PACKED",
            "LENGTH_PREFIXED",
            file.IsProto2 ? "CLOSED" : "OPEN"
        )
            .With(file)
            .ApplyTo(file);

    private Features With(ProtoNode node)
    {
        if (!node.File.IsEdition || ProtoOption.Find(node.NormalOptions, "features") is not MembersValue set)
        {
            return this;
        }

        string? Find(string name) => (ProtoOption.Find(set.Members, name) as WordValue)?.Text;
        return new(
            Find("field_presence") ?? Presence,
            Find("repeated_field_encoding") ?? Repeated,
            Find("message_encoding") ?? Messages,
            Find("enum_type") ?? Enums
        );
    }

    private void ApplyTo(ProtoScope scope)
    {
        foreach (var type in scope.Enums)
        {
            type.IsClosed = With(type).Enums == "CLOSED";
        }

        foreach (var field in scope.Extensions.Concat((scope as ProtoMessage)?.Fields ?? []))
        {
            With(field).ApplyTo(field);
        }

        foreach (var message in scope.Messages)
        {
            With(message).ApplyTo(message);
            message.Required = [.. message.Fields.Where(field => field.IsRequired)];
            message.AlwaysInJson =
            [
                .. message.Fields.Where(field => field.IsRequired || !field.HasPresence).OrderBy(field => field.Number),
            ];
        }
    }

    private void ApplyTo(ProtoField field)
    {
        bool isInMap = field.IsMap || field.Parent is ProtoMessage { IsMapEntry: true };
        bool isPacked = ProtoOption.Find(field.NormalOptions, "packed") is WordValue packed ? packed.Text == "true" : Repeated == "PACKED";
        field.IsPacked = isPacked && field.IsRepeated && field.IsNumeric;
        field.IsRequired = field.Label == FieldLabel.Required || (Presence == "LEGACY_REQUIRED" && !field.IsRepeated);
        field.IsDelimited = field.Kind == FieldKind.Group || (field.Message is not null && Messages == "DELIMITED" && !isInMap);
        field.HasPresence =
            !field.IsRepeated
            && (Presence != "IMPLICIT" || isInMap || field is not { Label: FieldLabel.None, Message: null, Oneof: null, Extendee: null });
    }
}
