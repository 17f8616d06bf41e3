using System.Collections;
using System.Collections.ObjectModel;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace StreamCoord.Client.Objects;

/// <summary>
/// Restores a member that only a constructor can set. The constructor's object is kept wherever possible, because JSON does not have its
/// identity, its comparer, or the collection that it is a view of. Thread-safe.
/// </summary>
internal sealed class GetOnlyMember(FieldInfo member, JsonTypeInfo contract)
{
    // Found with the first object. Threads that race find the same.
    private volatile StrongBox<bool>? _isOwn;

    public static Action<object, object?> SetterOf(FieldInfo field, JsonTypeInfo contract) =>
        field.FieldType.IsValueType || field.FieldType == typeof(string) ? field.SetValue : new GetOnlyMember(field, contract).Set;

    private void Set(object owner, object? stored)
    {
        if (member.GetValue(owner) is not { } initial || !TryKeep(owner, initial, stored))
        {
            member.SetValue(owner, stored);
        }
    }

    private bool TryKeep(object owner, object initial, object? stored) =>
        stored is null
        || JsonOf(initial) == JsonOf(stored)
        || (
            stored is IEnumerable items and not JsonNode
            && (_isOwn ??= new(IsOwn(owner))).Value
            && (IsView(initial.GetType()) || TryFill(initial, items))
        );

    private string JsonOf(object value) => JsonSerializer.Serialize(value, member.FieldType, contract.Options);

    // A constructor may give all objects the same collection, which must then never be changed. A second object shows that.
    private bool IsOwn(object owner)
    {
        if (contract.ConstructorAttributeProvider is not ConstructorInfo constructor)
        {
            return false;
        }
        object?[] arguments = new object?[constructor.GetParameters().Length];
        foreach (JsonPropertyInfo property in contract.Properties.Where(each => each.AssociatedParameter?.Position < arguments.Length))
        {
            arguments[property.AssociatedParameter!.Position] = property.Get?.Invoke(owner);
        }
        try
        {
            return !ReferenceEquals(member.GetValue(constructor.Invoke(arguments)), member.GetValue(owner));
        }
        catch (TargetInvocationException)
        {
            return false;
        }
    }

    private static bool IsView(Type type) =>
        type.Name is nameof(Dictionary<,>.KeyCollection) or nameof(Dictionary<,>.ValueCollection)
        || (type.Namespace == typeof(ReadOnlyCollection<>).Namespace && type.Name.StartsWith("ReadOnly", StringComparison.Ordinal));

    private static bool TryFill(object initial, IEnumerable items)
    {
        Type? collection = Array.Find(initial.GetType().GetInterfaces(), each =>
            each.IsGenericType && each.GetGenericTypeDefinition() == typeof(ICollection<>)
        );
        if (
            collection?.IsInstanceOfType(items) != true
            || collection.GetProperty(nameof(ICollection<>.IsReadOnly))!.GetValue(initial) is true
        )
        {
            return false;
        }
        collection.GetMethod(nameof(ICollection<>.Clear))!.Invoke(initial, null);
        MethodInfo add = collection.GetMethod(nameof(ICollection<>.Add))!;
        foreach (object? item in items)
        {
            add.Invoke(initial, BindingFlags.DoNotWrapExceptions, null, [item], null);
        }
        return true;
    }
}
