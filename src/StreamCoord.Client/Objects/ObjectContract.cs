using System.Collections;
using System.Reflection;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace StreamCoord.Client.Objects;

/// <summary>
/// Adds what System.Text.Json leaves out by default: it writes public fields, and reads properties without a public setter. Stateless.
/// </summary>
/// <remarks>
/// A key's bytes decide its partition and its state. So unlike <c>IncludeFields</c>, this adds no field that only repeats a property.
/// </remarks>
internal static class ObjectContract
{
    public static void Complete(JsonTypeInfo contract)
    {
        if (contract.Kind != JsonTypeInfoKind.Object)
        {
            return;
        }
        foreach (FieldInfo field in contract.Type.GetFields(BindingFlags.Instance | BindingFlags.Public))
        {
            if (IsMissing(contract, field))
            {
                contract.Properties.Add(Describe(contract, field));
            }
        }
        foreach (JsonPropertyInfo property in contract.Properties)
        {
            JsonObjectCreationHandling? creation = property.ObjectCreationHandling ?? contract.PreferredPropertyObjectCreationHandling;
            if (property is { Get: not null, Set: null, AssociatedParameter: null } && creation != JsonObjectCreationHandling.Populate)
            {
                property.Set = FindSetter(property.AttributeProvider, contract);
            }
        }
    }

    private static bool IsMissing(JsonTypeInfo contract, FieldInfo field) =>
        !ObjectShape.IsTransient(field)
        && !contract.Properties.Any(property => property.AttributeProvider is MemberInfo member && ObjectShape.Stores(field, member.Name))
        && !IsComputed(contract, field);

    // If the constructor takes something else, it has computed a read-only field from that. A collection can still change afterwards.
    private static bool IsComputed(JsonTypeInfo contract, FieldInfo field) =>
        field.IsInitOnly
        && (field.FieldType == typeof(string) || !field.FieldType.IsAssignableTo(typeof(IEnumerable)))
        && (contract.ConstructorAttributeProvider as ConstructorInfo)?.GetParameters() is [_, ..] parameters
        && !Array.Exists(parameters, parameter => ObjectShape.Stores(field, parameter.Name));

    private static JsonPropertyInfo Describe(JsonTypeInfo contract, FieldInfo field)
    {
        string name = field.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name
            ?? contract.Options.PropertyNamingPolicy?.ConvertName(field.Name)
            ?? field.Name;
        JsonPropertyInfo property = contract.CreateJsonPropertyInfo(field.FieldType, name);
        property.AttributeProvider = field;
        property.Get = field.GetValue;
        property.NumberHandling = field.GetCustomAttribute<JsonNumberHandlingAttribute>()?.Handling;
        if (
            field.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition
            is JsonIgnoreCondition.WhenWritingNull
                or JsonIgnoreCondition.WhenWritingDefault
        )
        {
            object? omitted = Array.CreateInstance(field.FieldType, 1).GetValue(0);
            property.ShouldSerialize = (_, value) => !Equals(value, omitted);
        }
        if (field.GetCustomAttribute<JsonConverterAttribute>() is { } attribute)
        {
            property.CustomConverter = attribute.ConverterType is { } converter
                ? (JsonConverter?)Activator.CreateInstance(converter)
                : attribute.CreateConverter(field.FieldType);
        }
        return property;
    }

    private static Action<object, object?>? FindSetter(ICustomAttributeProvider? member, JsonTypeInfo contract) =>
        member switch
        {
            FieldInfo { IsInitOnly: true } field => GetOnlyMember.SetterOf(field, contract),
            FieldInfo field => field.SetValue,
            // What the constructor has set is better than a JsonElement.
            PropertyInfo property when property.PropertyType == typeof(object) => null,
            PropertyInfo { CanWrite: true } property => property.SetValue,
            PropertyInfo property => FindSetter(ObjectShape.FindBackingField(property), contract),
            _ => null,
        };
}
