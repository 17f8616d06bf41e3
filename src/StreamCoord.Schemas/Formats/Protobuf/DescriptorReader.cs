using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>Converts a FileDescriptorProto to declarations. The library's parser has already limited its depth.</summary>
internal static class DescriptorReader
{
    public static ProtoFile Read(FileDescriptorProto proto)
    {
        var file = new ProtoFile
        {
            IsFromDescriptor = true,
            FullName = proto.Package,
            OptionBytes = proto.Options?.ToByteArray(),
        };
        file.Syntax = (proto.Syntax, proto.Edition) switch
        {
            ("" or "proto2", _) => "proto2",
            ("proto3", _) => "proto3",
            ("editions", Edition._2023) => "2023",
            ("editions", Edition._2024) => "2024",
            _ => throw Validator.Invalid(file, "use syntax proto2 or proto3, or edition 2023 or 2024"),
        };
        HashSet<int> exported = [.. proto.PublicDependency];
        HashSet<int> weak = [.. proto.WeakDependency];
        file.Imports.AddRange(
            proto.Dependency.Select(
                (path, i) =>
                    (
                        path,
                        exported.Contains(i) ? "public"
                        : weak.Contains(i) ? "weak"
                        : ""
                    )
            )
        );
        file.Imports.AddRange(proto.OptionDependency.Select(path => (path, "option")));
        file.Messages.AddRange(proto.MessageType.Select(message => ReadMessage(message, file)));
        file.Enums.AddRange(proto.EnumType.Select(ReadEnum));
        file.Extensions.AddRange(proto.Extension.Select(field => ReadField(field, file, null)));
        file.Services.AddRange(proto.Service.Select(ReadService));
        return file;
    }

    private static ProtoMessage ReadMessage(DescriptorProto proto, ProtoFile file)
    {
        var message = new ProtoMessage
        {
            Name = proto.Name,
            Visibility = Keyword(proto.Visibility),
            IsMapEntry = proto.Options is { MapEntry: true },
            OptionBytes = proto.Options?.ToByteArray(),
        };
        ProtoOneof[] oneofs =
        [
            .. proto.OneofDecl.Select(oneof => new ProtoOneof { Name = oneof.Name, OptionBytes = oneof.Options?.ToByteArray() }),
        ];
        message.Fields.AddRange(proto.Field.Select(field => ReadField(field, file, oneofs)));
        message.Oneofs.AddRange(message.Fields.Select(field => field.Oneof).OfType<ProtoOneof>().Distinct());
        message.Messages.AddRange(proto.NestedType.Select(nested => ReadMessage(nested, file)));
        message.Enums.AddRange(proto.EnumType.Select(ReadEnum));
        message.Extensions.AddRange(proto.Extension.Select(field => ReadField(field, file, null)));
        message.ExtensionRanges.AddRange(
            proto.ExtensionRange.Select(range => new ProtoExtensionRange
            {
                Range = FieldRange(range.Start, range.End),
                OptionBytes = range.Options?.ToByteArray(),
            })
        );
        message.Reserved.Ranges.AddRange(proto.ReservedRange.Select(range => FieldRange(range.Start, range.End)));
        message.Reserved.Names.AddRange(proto.ReservedName);
        return message;
    }

    private static NumberRange FieldRange(int start, int end) => new(start, Math.Min(end - 1, ProtoField.NumberMax));

    /// <summary>Reads a field, or an extension if <paramref name="oneofs"/> is null.</summary>
    private static ProtoField ReadField(FieldDescriptorProto proto, ProtoFile file, ProtoOneof[]? oneofs)
    {
        var kind = (FieldKind)proto.Type;
        var label = (FieldLabel)proto.Label;
        bool isInOneof = proto.HasOneofIndex && !proto.Proto3Optional;
        var oneof = isInOneof ? oneofs?.ElementAtOrDefault(proto.OneofIndex) : null;
        if ((isInOneof && oneof is null) || !Enum.IsDefined(label) || (!proto.HasType && !proto.HasTypeName))
        {
            throw new SchemaException($"Field '{proto.Name}' has an invalid type, label or oneof index. Generate the descriptor again.");
        }

        bool hasLabel = label != FieldLabel.Optional || proto.Proto3Optional || (file.IsProto2 && !isInOneof);
        return new ProtoField
        {
            Name = proto.Name,
            Number = proto.Number,
            Label = hasLabel ? label : FieldLabel.None,
            Kind = kind == FieldKind.Group && file.IsProto2 ? kind : FieldKind.Named,
            TypeName = proto.TypeName.Length > 0 ? proto.TypeName : kind.ToString().ToLowerInvariant(),
            ExtendeeName = oneofs is null ? proto.Extendee : null,
            Oneof = oneof,
            CustomJsonName = proto.JsonName.Length > 0 && proto.JsonName != ProtoField.CamelCase(proto.Name) ? proto.JsonName : null,
            OptionBytes = proto.Options?.ToByteArray(),
            Default = kind switch
            {
                _ when !proto.HasDefaultValue => null,
                FieldKind.String => QuotedValue.Of(proto.DefaultValue),
                FieldKind.Bytes => new ProtoLexer($"\"{proto.DefaultValue}\"").Quoted(),
                _ => new WordValue(new ProtoLexer(proto.DefaultValue).Word()),
            },
        };
    }

    private static ProtoEnum ReadEnum(EnumDescriptorProto proto)
    {
        var type = new ProtoEnum
        {
            Name = proto.Name,
            Visibility = Keyword(proto.Visibility),
            OptionBytes = proto.Options?.ToByteArray(),
        };
        type.Constants.AddRange(
            proto.Value.Select(value => new ProtoConstant
            {
                Name = value.Name,
                Number = value.Number,
                OptionBytes = value.Options?.ToByteArray(),
            })
        );
        type.Reserved.Ranges.AddRange(proto.ReservedRange.Select(range => new NumberRange(range.Start, range.End)));
        type.Reserved.Names.AddRange(proto.ReservedName);
        return type;
    }

    private static ProtoService ReadService(ServiceDescriptorProto proto)
    {
        var service = new ProtoService { Name = proto.Name, OptionBytes = proto.Options?.ToByteArray() };
        service.Methods.AddRange(
            proto.Method.Select(method => new ProtoMethod(
                new(method.ClientStreaming, method.InputType),
                new(method.ServerStreaming, method.OutputType)
            )
            {
                Name = method.Name,
                OptionBytes = method.Options?.ToByteArray(),
            })
        );
        return service;
    }

    private static string Keyword(SymbolVisibility visibility) =>
        visibility switch
        {
            SymbolVisibility.VisibilityLocal => "local",
            SymbolVisibility.VisibilityExport => "export",
            _ => "",
        };
}
