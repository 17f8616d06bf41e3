using Google.Protobuf;
using Google.Protobuf.Reflection;
using FileOptions = Google.Protobuf.Reflection.FileOptions;

namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>Builds a FileDescriptorProto with what protoc adds and runtimes need: full type names, JSON names, synthetic oneofs.</summary>
internal static class DescriptorWriter
{
    public static FileDescriptorProto Write(ProtoFile file)
    {
        // A schema has no path. Clients replace this name with that of the reference.
        var proto = new FileDescriptorProto
        {
            Name = "default",
            Options = Options(file, FileOptions.Parser),
            MessageType = { file.Messages.Select(WriteMessage) },
            EnumType = { file.Enums.Select(WriteEnum) },
            Extension = { file.Extensions.Select(WriteField) },
            Service = { file.Services.Select(WriteService) },
        };
        if (file.FullName.Length > 0)
        {
            proto.Package = file.FullName;
        }

        if (file.IsEdition)
        {
            (proto.Syntax, proto.Edition) = ("editions", file.Syntax == "2023" ? Edition._2023 : Edition._2024);
        }
        else if (file.IsProto3)
        {
            proto.Syntax = "proto3";
        }

        foreach (var (path, modifier) in file.Imports)
        {
            if (modifier is "public" or "weak")
            {
                (modifier == "public" ? proto.PublicDependency : proto.WeakDependency).Add(proto.Dependency.Count);
            }

            (modifier == "option" ? proto.OptionDependency : proto.Dependency).Add(path);
        }

        return proto;
    }

    private static T? Options<T>(ProtoNode node, MessageParser<T> parser)
        where T : class, IMessage<T> => node.OptionBytes is { Length: > 0 } bytes ? parser.ParseFrom(bytes) : null;

    private static DescriptorProto WriteMessage(ProtoMessage message)
    {
        var proto = new DescriptorProto
        {
            Name = message.Name,
            Options = message.IsMapEntry ? new MessageOptions { MapEntry = true } : Options(message, MessageOptions.Parser),
            NestedType = { message.Messages.Select(WriteMessage) },
            EnumType = { message.Enums.Select(WriteEnum) },
            Extension = { message.Extensions.Select(WriteField) },
            ReservedName = { message.Reserved.Names },
        };
        proto.ReservedRange.AddRange(
            message.Reserved.Ranges.Select(range => new DescriptorProto.Types.ReservedRange { Start = range.First, End = range.Last + 1 })
        );
        proto.ExtensionRange.AddRange(
            message.ExtensionRanges.Select(range => new DescriptorProto.Types.ExtensionRange
            {
                Start = range.Range.First,
                End = range.Range.Last + 1,
                Options = Options(range, ExtensionRangeOptions.Parser),
            })
        );
        if (message.Visibility.Length > 0)
        {
            proto.Visibility = VisibilityOf(message.Visibility);
        }

        WriteFields(message, proto);
        return proto;
    }

    private static void WriteFields(ProtoMessage message, DescriptorProto proto)
    {
        proto.OneofDecl.AddRange(
            message.Oneofs.Select(oneof => new OneofDescriptorProto { Name = oneof.Name, Options = Options(oneof, OneofOptions.Parser) })
        );
        var indexes = message.Oneofs.Index().ToDictionary(pair => pair.Item, pair => pair.Index);
        var names = message.Fields.Concat<ProtoNode>(message.Oneofs).Concat(message.Messages).Select(node => node.Name).ToHashSet();
        foreach (var field in message.Fields)
        {
            var written = WriteField(field);
            proto.Field.Add(written);
            if (field.Oneof is not null)
            {
                written.OneofIndex = indexes[field.Oneof];
            }
            else if (written.Proto3Optional)
            {
                string name = field.Name.StartsWith('_') ? field.Name : "_" + field.Name;
                while (!names.Add(name))
                {
                    name = "X" + name;
                }

                written.OneofIndex = proto.OneofDecl.Count;
                proto.OneofDecl.Add(new OneofDescriptorProto { Name = name });
            }
        }
    }

    private static FieldDescriptorProto WriteField(ProtoField field)
    {
        var proto = new FieldDescriptorProto
        {
            Name = field.Name,
            Number = field.Number,
            Label = (FieldDescriptorProto.Types.Label)(field.Label == FieldLabel.None ? FieldLabel.Optional : field.Label),
            Type = (FieldDescriptorProto.Types.Type)field.Kind,
            JsonName = field.CustomJsonName ?? ProtoField.CamelCase(field.Name),
            Options = Options(field, FieldOptions.Parser),
        };
        if (field.Message is not null || field.Enum is not null)
        {
            proto.TypeName = field.FullTypeName;
        }

        if (field.Extendee is not null)
        {
            proto.Extendee = "." + field.Extendee.FullName;
        }

        if (field is { File.IsProto3: true, Label: FieldLabel.Optional, Oneof: null, Parent: not ProtoMessage { IsMapEntry: true } })
        {
            proto.Proto3Optional = true;
        }

        if (field.NormalDefault is QuotedValue text)
        {
            proto.DefaultValue = field.Kind == FieldKind.Bytes ? text.Escape(keepsUnicode: false) : text.Text;
        }
        else if (field.NormalDefault is WordValue word)
        {
            proto.DefaultValue = word.Text;
        }

        return proto;
    }

    private static EnumDescriptorProto WriteEnum(ProtoEnum type)
    {
        var proto = new EnumDescriptorProto
        {
            Name = type.Name,
            Options = Options(type, EnumOptions.Parser),
            ReservedName = { type.Reserved.Names },
        };
        proto.Value.AddRange(
            type.Constants.Select(constant => new EnumValueDescriptorProto
            {
                Name = constant.Name,
                Number = constant.Number,
                Options = Options(constant, EnumValueOptions.Parser),
            })
        );
        proto.ReservedRange.AddRange(
            type.Reserved.Ranges.Select(range => new EnumDescriptorProto.Types.EnumReservedRange { Start = range.First, End = range.Last })
        );
        if (type.Visibility.Length > 0)
        {
            proto.Visibility = VisibilityOf(type.Visibility);
        }

        return proto;
    }

    private static ServiceDescriptorProto WriteService(ProtoService service) =>
        new()
        {
            Name = service.Name,
            Options = Options(service, ServiceOptions.Parser),
            Method = { service.Methods.Select(WriteMethod) },
        };

    private static MethodDescriptorProto WriteMethod(ProtoMethod method) =>
        new()
        {
            Name = method.Name,
            InputType = "." + method.Input.Message.FullName,
            OutputType = "." + method.Output.Message.FullName,
            ClientStreaming = method.Input.IsStream,
            ServerStreaming = method.Output.IsStream,
            Options = Options(method, MethodOptions.Parser),
        };

    private static SymbolVisibility VisibilityOf(string keyword) =>
        keyword == "local" ? SymbolVisibility.VisibilityLocal : SymbolVisibility.VisibilityExport;
}
