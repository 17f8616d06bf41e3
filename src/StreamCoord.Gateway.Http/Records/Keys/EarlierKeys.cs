using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Gateway.Http.Schemas;
using StreamCoord.Schemas;
using StreamCoord.Schemas.Formats;
using StreamCoord.Schemas.Payloads;
using StreamCoord.Schemas.Registry;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>Finds the bytes that a key has under the other versions of its subject.</summary>
internal static class EarlierKeys
{
    // Each version costs a lookup in every partition.
    private const int VersionsMax = 64;

    /// <summary>Returns nothing if the key has no schema, or the request names its id.</summary>
    public static List<byte[]> Of(HttpContext context, PartEncoder encoder, byte[] text, byte[] key)
    {
        if (encoder.Schema?.Version is not { } latest || SchemaChoice.OfQuery(context, "key")?.Id is not null)
        {
            return [];
        }
        ISchemaRegistry registry = context.RequestServices.GetRequiredService<RegistryServices>().Registry;
        RegistryState state = registry.Current;
        SchemaVersion[] others = [.. state.VersionsOf(latest.Subject).ExceptBy([latest.Id], version => version.Id)];
        if (others.Length >= VersionsMax)
        {
            RequestException.Throw(
                GatewayErrors.Unprocessable(
                    $"Subject '{latest.Subject}' has more than {VersionsMax} versions, too many to search. Name an id in key_schema."
                )
            );
        }
        return [.. others.Select(TryEncode).OfType<byte[]>()];

        byte[]? TryEncode(SchemaVersion version)
        {
            try
            {
                var schema = new RecordEncoder(version, registry.Parser.Parse(state, version));
                byte[] earlier = encoder.With(schema).Encode(text);
                // A version that drops or rounds a field would give the bytes of another key.
                return HasSamePayload(earlier, key) || HasSamePayload(encoder.Convert(schema, earlier), key) ? earlier : null;
            }
            catch (Exception mismatch) when (mismatch is LineException or SchemaException)
            {
                return null;
            }
        }
    }

    private static bool HasSamePayload(byte[] one, byte[] other) =>
        one.AsSpan(SchemaId.NumberBytes).SequenceEqual(other.AsSpan(SchemaId.NumberBytes));
}
