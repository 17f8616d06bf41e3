using System.Collections;
using System.Collections.ObjectModel;
using System.Reflection;
using System.Text.Json;

namespace StreamCoord.Client.Objects;

/// <summary>
/// Restores a member that only a constructor can set. The constructor's object is kept wherever possible, because JSON does not have its
/// identity, its comparer, or the collection that it is a view of. Stateless.
/// </summary>
internal static class GetOnlyMembers
{
    public static Action<object, object?> SetterOf(FieldInfo field, JsonSerializerOptions options) =>
        field.FieldType.IsValueType || field.FieldType == typeof(string)
            ? field.SetValue
            : (owner, stored) =>
            {
                if (field.GetValue(owner) is not { } initial || !TryKeep(initial, stored, field.FieldType, options))
                {
                    field.SetValue(owner, stored);
                }
            };

    private static bool TryKeep(object initial, object? stored, Type type, JsonSerializerOptions options) =>
        stored is null
        || IsView(initial.GetType())
        || (stored is IEnumerable items && TryFill(initial, items))
        || JsonSerializer.Serialize(initial, type, options) == JsonSerializer.Serialize(stored, type, options);

    private static bool IsView(Type type) =>
        type.Namespace == typeof(ReadOnlyCollection<>).Namespace && type.Name.StartsWith("ReadOnly", StringComparison.Ordinal);

    // A collection that already has items may be shared with other objects, so it is never changed.
    private static bool TryFill(object initial, IEnumerable items)
    {
        Type? collection = Array.Find(initial.GetType().GetInterfaces(), each =>
            each.IsGenericType && each.GetGenericTypeDefinition() == typeof(ICollection<>)
        );
        if (
            collection?.IsInstanceOfType(items) != true
            || collection.GetProperty(nameof(ICollection<>.IsReadOnly))!.GetValue(initial) is true
            || collection.GetProperty(nameof(ICollection<>.Count))!.GetValue(initial) is not 0
        )
        {
            return false;
        }
        MethodInfo add = collection.GetMethod(nameof(ICollection<>.Add))!;
        foreach (object? item in items)
        {
            add.Invoke(initial, [item]);
        }
        return true;
    }
}
