namespace StreamCoord.Cli.Apply;

/// <summary>Decides what the given files own, and updates their inventories in memory. Pure; not thread-safe.</summary>
/// <param name="inventoryOf">The inventory of each given file that names one, by the file's path.</param>
/// <param name="nameOf">Returns the name under which an inventory knows the file with a path.</param>
internal sealed class Ownership(IReadOnlyDictionary<string, Inventory> inventoryOf, Func<string, string> nameOf)
{
    private readonly HashSet<(Inventory Inventory, string File)> _given = [.. inventoryOf.Select(file => (file.Value, nameOf(file.Key)))];

    public IReadOnlyList<Inventory> Inventories { get; } = [.. inventoryOf.Values.Distinct()];

    /// <summary>
    /// The keys of the objects that the given files have created. Files can share an inventory, and what the others have created is left
    /// out: a run that forgets a file must not delete that file's objects.
    /// </summary>
    public IEnumerable<string> Keys =>
        _given.SelectMany(file => file.Inventory.Objects.Where(each => each.Value.File == file.File)).Select(each => each.Key).Distinct();

    /// <summary>Records that a file lists an object. It becomes that file's if it is new, or if a given file has created it.</summary>
    /// <param name="key">The object's key.</param>
    /// <param name="file">The file's path.</param>
    /// <param name="identity">The object's identity; null if it does not exist.</param>
    public void List(string key, string file, string? identity)
    {
        bool isOurs = identity is null;
        foreach (Inventory inventory in Inventories)
        {
            if (
                inventory.Objects.TryGetValue(key, out Created? created) && (identity is null || _given.Contains((inventory, created.File)))
            )
            {
                inventory.Objects.Remove(key);
                isOurs |= (created.Identity ?? identity) == identity;
            }
        }
        if (isOurs && inventoryOf.TryGetValue(file, out Inventory? own))
        {
            own.Objects[key] = new(nameOf(file), identity);
        }
    }

    /// <summary>For one of <see cref="Keys"/> that no file lists: returns whether it is still the object that was created.</summary>
    public bool IsAbandoned(string key, string? identity)
    {
        bool isOurs = false;
        foreach (Inventory inventory in Inventories)
        {
            if (identity is not null && inventory.Objects.GetValueOrDefault(key)?.Identity == identity)
            {
                isOurs = true;
            }
            else
            {
                inventory.Objects.Remove(key);
            }
        }
        return isOurs;
    }
}
