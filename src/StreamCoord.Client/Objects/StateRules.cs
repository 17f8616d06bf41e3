using System.Collections;
using System.Collections.Concurrent;
using System.Collections.ObjectModel;
using System.Reflection;

namespace StreamCoord.Client.Objects;

/// <summary>
/// JSON keeps values, but not identities. This finds the objects of a state whose identity matters, so that an equal copy would behave
/// differently later. For one state.
/// </summary>
internal sealed class StateRules
{
    private static readonly Type[] Views =
    [
        typeof(ReadOnlyCollection<>),
        typeof(ReadOnlyDictionary<,>),
        typeof(ReadOnlySet<>),
        typeof(Dictionary<,>.KeyCollection),
        typeof(Dictionary<,>.ValueCollection),
    ];

    // The static fields of each type that is compared by reference.
    private static readonly ConcurrentDictionary<Type, FieldInfo[]> Constants = new();

    private readonly HashSet<object> _reached = new(ReferenceEqualityComparer.Instance);

    /// <summary>Returns what is wrong with an object whose copy is another instance, or null.</summary>
    public string? Check(object value, ObjectShape shape) =>
        value.GetType() is { IsGenericType: true } type && Views.Contains(type.GetGenericTypeDefinition())
            ? " is a view, and may come back without its collection. Create it in a getter."
        : Constants.GetOrAdd(value.GetType(), ListConstants).Any(constant => ReferenceEquals(constant.GetValue(null), value))
            ? " is a static instance, and would come back as another object. Make it an enum or a record."
        : IsMutable(value, shape) && !_reached.Add(value)
            ? " is also referenced elsewhere, and would come back as a second object. Keep it in one place."
        : null;

    private static FieldInfo[] ListConstants(Type type) =>
        type.IsAssignableTo(typeof(IEnumerable)) || type.GetMethod(nameof(Equals), [typeof(object)])?.DeclaringType != typeof(object)
            ? []
            : type.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.FlattenHierarchy);

    private static bool IsMutable(object value, ObjectShape shape) =>
        value is Array { Length: > 0 }
        || (value is IEnumerable && value.GetType().Namespace == typeof(List<>).Namespace)
        || shape.StateFields.Any(field => !field.IsInitOnly);
}
