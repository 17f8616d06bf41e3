using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace StreamCoord.EventSourcing.Journals;

/// <summary>
/// Finds a stored object that has a property which its type lacks, and lacks one which its type has. It would be read with a default in
/// place of its value. Either change alone is harmless. Pure.
/// </summary>
internal static class RenamedProperties
{
    /// <summary>Returns a description of the first such object, or null.</summary>
    public static string? Find(JsonElement stored, JsonTypeInfo contract) =>
        (contract.Kind, stored.ValueKind) switch
        {
            _ when Nullable.GetUnderlyingType(contract.Type) is { } type => Find(stored, contract.Options.GetTypeInfo(type)),
            (JsonTypeInfoKind.Object, JsonValueKind.Object) => InObject(
                stored,
                SelectDerived(stored, contract),
                contract.PolymorphismOptions?.TypeDiscriminatorPropertyName
            ),
            (JsonTypeInfoKind.Enumerable, JsonValueKind.Array) => InItems(stored.EnumerateArray(), contract),
            (JsonTypeInfoKind.Dictionary, JsonValueKind.Object) => InItems(stored.EnumerateObject().Select(entry => entry.Value), contract),
            _ => null,
        };

    private static JsonTypeInfo SelectDerived(JsonElement stored, JsonTypeInfo contract) =>
        contract.PolymorphismOptions is { } types && stored.TryGetProperty(types.TypeDiscriminatorPropertyName, out JsonElement name)
            ? contract.Options.GetTypeInfo(
                types.DerivedTypes.FirstOrDefault(each => $"{each.TypeDiscriminator}" == $"{name}").DerivedType ?? contract.Type
            )
            : contract;

    private static string? InItems(IEnumerable<JsonElement> items, JsonTypeInfo list) =>
        items.Select(item => Find(item, list.Options.GetTypeInfo(list.ElementType!))).FirstOrDefault(found => found is not null);

    private static string? InObject(JsonElement stored, JsonTypeInfo contract, string? discriminator)
    {
        string? unknown = null;
        foreach (JsonProperty member in stored.EnumerateObject())
        {
            if (contract.Properties.FirstOrDefault(each => Matches(member, each)) is not { } property)
            {
                unknown ??= member.Name == discriminator ? null : member.Name;
            }
            else if (
                member.Value.ValueKind is JsonValueKind.Object or JsonValueKind.Array
                && property.CustomConverter is null
                && IsRead(property)
                && Find(member.Value, contract.Options.GetTypeInfo(property.PropertyType)) is { } nested
            )
            {
                return nested;
            }
        }
        return
            unknown is not null
            && !contract.Properties.Any(each => each.IsExtensionData)
            && contract.Properties.FirstOrDefault(each =>
                IsRead(each) && each.Get is not null && !stored.EnumerateObject().Any(member => Matches(member, each))
            )
                is { } absent
            ? $"It has '{unknown}' where {contract.Type.Name} expects '{absent.Name}'. The property may have been renamed."
            : null;
    }

    private static bool IsRead(JsonPropertyInfo property) => property.Set is not null || property.AssociatedParameter is not null;

    private static bool Matches(JsonProperty member, JsonPropertyInfo property) =>
        member.NameEquals(property.Name) || member.Name.Equals(property.Name, StringComparison.OrdinalIgnoreCase);
}

/// <summary>An event is of a known type and well formed, but would be read without one of its values.</summary>
internal sealed class RenamedPropertyException(string message) : JsonException(message);
