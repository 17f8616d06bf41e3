using System.Collections;
using System.Reflection;
using System.Reflection.Metadata;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace StreamCoord.Client.Objects;

/// <summary>
/// Recognizes the objects that must come back from JSON as they are, so that they need not be read back: all their state is in
/// auto-properties, and no code of the application runs between those and the JSON. Stateless.
/// </summary>
internal static class PlainData
{
    /// <summary>Ends the search in a recursive type.</summary>
    private const int DepthMax = 8;

    private static readonly Func<object?, bool> Always = _ => true;

    private static readonly Type[] Lists = [typeof(List<>), typeof(IList<>), typeof(IReadOnlyList<>), typeof(IReadOnlyCollection<>)];

    /// <summary>
    /// Returns the test for the values of a type, or null if none is plain. It does not check that text is valid Unicode.
    /// </summary>
    public static Func<object?, bool>? TestOf(JsonTypeInfo contract, int depth = 0) =>
        (Nullable.GetUnderlyingType(contract.Type) ?? contract.Type) switch
        {
            var type when depth > DepthMax || IsCustomized(type) => null,
            // A local time can be one that its zone skips.
            var type when type == typeof(DateTime) => value => value is not DateTime { Kind: DateTimeKind.Local },
            var type when contract.Kind == JsonTypeInfoKind.None => ObjectShape.Of(type).IsScalar && !type.IsAbstract ? Always : null,
            var type when type.IsSZArray || (type.IsGenericType && Lists.Contains(type.GetGenericTypeDefinition())) => OfList(
                contract,
                depth
            ),
            var type when type == contract.Type && contract.Kind == JsonTypeInfoKind.Object => OfObject(contract, depth),
            _ => null,
        };

    private static Func<object?, bool>? OfList(JsonTypeInfo contract, int depth)
    {
        Type list = typeof(List<>).MakeGenericType(contract.ElementType!);
        return TestOf(contract.Options.GetTypeInfo(contract.ElementType!), depth + 1) is { } item
            ? value =>
                value is null
                || ((value is Array || value.GetType() == list) && (item == Always || ((IEnumerable)value).Cast<object?>().All(item)))
            : null;
    }

    private static Func<object?, bool>? OfObject(JsonTypeInfo contract, int depth)
    {
        if (
            contract is not { OnSerializing: null, OnSerialized: null, OnDeserializing: null, OnDeserialized: null }
            || contract.Properties.Count != ObjectShape.Of(contract.Type).Fields.Length
            || !IsFilledDirectly(contract)
        )
        {
            return null;
        }
        Func<object, bool> test = value => value.GetType() == contract.Type;
        foreach (JsonPropertyInfo property in contract.Properties)
        {
            if (!IsAutomatic(property) || TestOf(contract.Options.GetTypeInfo(property.PropertyType), depth + 1) is not { } member)
            {
                return null;
            }
            Func<object, bool> earlier = test;
            test = member == Always ? earlier : value => earlier(value) && member(property.Get!(value));
        }
        return value => value is null || test(value);
    }

    private static bool IsCustomized(MemberInfo member) =>
        member.GetCustomAttributes<JsonAttribute>().Any(attribute => attribute is not JsonPropertyNameAttribute);

    private static bool IsAutomatic(JsonPropertyInfo property) =>
        property is { Get: not null, AttributeProvider: PropertyInfo member }
        && (member.CanWrite || property.AssociatedParameter is not null)
        && !IsCustomized(member)
        && member.GetAccessors(nonPublic: true).All(accessor => accessor.IsDefined(typeof(CompilerGeneratedAttribute)));

    // Setters overwrite whatever a constructor without parameters does. Any other must be that of a positional record.
    private static bool IsFilledDirectly(JsonTypeInfo contract)
    {
        if (contract.ConstructorAttributeProvider is not ConstructorInfo constructor || constructor.GetParameters() is [])
        {
            return contract.CreateObject is not null;
        }
        ReadOnlySpan<byte> code = constructor.GetMethodBody()?.GetILAsByteArray();
        foreach (ParameterInfo parameter in constructor.GetParameters())
        {
            JsonPropertyInfo? bound = contract.Properties.FirstOrDefault(each => each.AssociatedParameter?.Position == parameter.Position);
            if (bound?.AttributeProvider is not PropertyInfo property || ObjectShape.FindBackingField(property) is not { } field)
            {
                return false;
            }
            byte[] assignment = Assign(field, parameter.Position + 1);
            if (!code.StartsWith(assignment))
            {
                return false;
            }
            code = code[assignment.Length..];
        }
        // Only the call of the base class's constructor remains.
        return contract.Type.BaseType == typeof(object)
            && code is [(byte)ILOpCode.Ldarg_0, (byte)ILOpCode.Call, _, _, _, _, (byte)ILOpCode.Ret];
    }

    // The IL of "this.field = argument".
    private static byte[] Assign(FieldInfo field, int argument)
    {
        byte[] load = argument <= 3 ? [(byte)((int)ILOpCode.Ldarg_0 + argument)] : [(byte)ILOpCode.Ldarg_s, (byte)argument];
        return [(byte)ILOpCode.Ldarg_0, .. load, (byte)ILOpCode.Stfld, .. BitConverter.GetBytes(field.MetadataToken)];
    }
}
