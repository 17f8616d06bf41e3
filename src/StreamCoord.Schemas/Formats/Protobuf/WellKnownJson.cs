using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>What the encoder and the decoder share about well-known types.</summary>
internal static class WellKnownJson
{
    /// <summary>Returns the library's parser for a type whose JSON form is a formatted string, or null for other types.</summary>
    public static MessageParser? ParserOf(ProtoMessage message) =>
        message.Form switch
        {
            JsonForm.Timestamp => Timestamp.Parser,
            JsonForm.Duration => Duration.Parser,
            JsonForm.FieldMask => FieldMask.Parser,
            _ => null,
        };

    public static ProtoMessage TypeOfAny(SymbolTable symbols, string url) =>
        symbols.Find(url[(url.LastIndexOf('/') + 1)..]) as ProtoMessage
        ?? throw new SchemaException($"The type '{url[..Math.Min(url.Length, 200)]}' of an Any value is unknown. Import it in the schema.");
}
