using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace StreamCoord.Client.Objects;

/// <summary>Where the objects of a type keep their state. Immutable.</summary>
internal sealed class ObjectShape
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConditionalWeakTable<Type, ObjectShape> Known = [];
    private static readonly Type[] Converted =
    [
        typeof(byte[]),
        typeof(Memory<>),
        typeof(ReadOnlyMemory<>),
        typeof(Uri),
        typeof(JsonElement),
        typeof(JsonDocument),
    ];

    private ObjectShape(Type type)
    {
        IsScalar =
            type == typeof(string) || type.IsPrimitive || type.IsEnum || (IsOfRuntime(type) && type.IsAssignableTo(typeof(IFormattable)));
        IsConverted = type.IsDefined(typeof(JsonConverterAttribute)) || Converted.Contains(DefinitionOf(type));
        bool isCollection = type.IsAssignableTo(typeof(IEnumerable));
        List<FieldInfo> fields = [];
        for (Type? level = type; level is not null; level = level.BaseType)
        {
            fields.AddRange(level.GetFields(Declared).Where(field => !IsMachinery(field) && (!isCollection || IsBesideItems(field))));
        }
        (Fields, StateFields) = ([.. fields.Where(IsCompared)], [.. fields]);
        Comparer = isCollection ? Array.Find(type.GetProperties(), property => property.Name is "Comparer" or "KeyComparer") : null;
    }

    /// <summary>Whether <see cref="object.Equals(object?)"/> compares all of it, as for a number or a time.</summary>
    public bool IsScalar { get; }

    /// <summary>Whether a converter defines its state.</summary>
    public bool IsConverted { get; }

    /// <summary>Its state, also the private part. For a collection, what it has besides its items.</summary>
    public FieldInfo[] Fields { get; }

    /// <summary>Like <see cref="Fields"/>, but with those that attributes leave out or convert.</summary>
    public FieldInfo[] StateFields { get; }

    /// <summary>The comparer of a set or dictionary, or null.</summary>
    public PropertyInfo? Comparer { get; }

    public static ObjectShape Of(Type type) => Known.GetValue(type, static added => new(added));

    /// <summary>The field's name in the source code. The compiler's fields are named like <c>&lt;Total&gt;k__BackingField</c>.</summary>
    public static string NameOf(FieldInfo field) => field.Name is ['<', .. var rest] ? rest.Split('>')[0] : field.Name;

    /// <summary>Whether the field is named after a property or parameter.</summary>
    public static bool Stores(FieldInfo field, string? name) =>
        field.Name == name
        || (NameOf(field) is ['m', '_', .. var rest] ? rest : NameOf(field))
            .TrimStart('_')
            .Equals(name?.TrimStart('_'), StringComparison.OrdinalIgnoreCase);

    public static FieldInfo? FindBackingField(PropertyInfo property) =>
        property.DeclaringType!.GetField($"<{property.Name}>k__BackingField", Declared);

    /// <summary>Whether the field is no part of the state, by its attribute or its type.</summary>
    public static bool IsTransient(FieldInfo field) => IsIgnored(field) || IsMachinery(field);

    private static bool IsMachinery(FieldInfo field) =>
        field.FieldType.IsPointer
        || field.FieldType.IsAssignableTo(typeof(Delegate))
        || field.FieldType == typeof(Lock)
        || DefinitionOf(field.FieldType) == typeof(Lazy<>);

    private static bool IsIgnored(MemberInfo member) =>
        member.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition
            is JsonIgnoreCondition.Always
                or JsonIgnoreCondition.WhenWriting
                or JsonIgnoreCondition.WhenReading;

    // With a converter on a member, the application has decided what is kept of it.
    private static bool IsCompared(FieldInfo field) =>
        !IsTransient(field)
        && !(field.IsPublic && field.IsDefined(typeof(JsonConverterAttribute)))
        && !PropertiesOf(field).Any(property => IsIgnored(property) || property.IsDefined(typeof(JsonConverterAttribute)));

    // A collection's private fields hold its items, its capacity and its version, unless its base class does that.
    private static bool IsBesideItems(FieldInfo field) =>
        field.DeclaringType!.Namespace?.Split('.')[0] != nameof(System)
        && !field.DeclaringType.IsDefined(typeof(CompilerGeneratedAttribute))
        && (
            field.IsPublic
            || PropertiesOf(field)
                .Any(property =>
                    field.DeclaringType.BaseType!.IsAssignableTo(typeof(IEnumerable))
                    || (property.Name != nameof(ICollection.Count) && FindBackingField(property) == field)
                )
        );

    private static IEnumerable<PropertyInfo> PropertiesOf(FieldInfo field) =>
        field.DeclaringType!.GetProperties(Declared).Where(property => Stores(field, property.Name));

    private static bool IsOfRuntime(Type type) => type.Assembly == typeof(object).Assembly;

    private static Type DefinitionOf(Type type) => type.IsGenericType ? type.GetGenericTypeDefinition() : type;
}
