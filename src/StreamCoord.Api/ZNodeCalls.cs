namespace StreamCoord.Api;

/// <summary>The work on znodes that takes several requests.</summary>
public static class ZNodeCalls
{
    /// <summary>The route of a znode, given its absolute path.</summary>
    public static string RouteOf(string path) => ZNodeApi.Read(path).Url;

    /// <summary>Lists the names of a znode's children.</summary>
    public static async Task<IReadOnlyList<string>> ListChildrenAsync(this ApiClient api, string path, CancellationToken stop) =>
        (await api.SendAsync(ZNodeApi.ChildNames(path), stop)).Children;

    /// <summary>Lists a path and all below it, parents first. Leaves out descendants that are deleted meanwhile.</summary>
    public static async Task<IReadOnlyList<string>> ListSubtreeAsync(this ApiClient api, string path, CancellationToken stop)
    {
        List<string> paths = [];
        await AddAsync(path, await api.ListChildrenAsync(path, stop));
        return paths;

        async Task AddAsync(string parent, IReadOnlyList<string> names)
        {
            paths.Add(parent);
            foreach (string child in names.Select(name => $"{parent.TrimEnd('/')}/{name}"))
            {
                if (await api.FindChildrenAsync(child, stop) is { } below)
                {
                    await AddAsync(child, below);
                }
            }
        }
    }

    /// <summary>
    /// Deletes a znode and all below it, and returns their number. Not atomic, like zkCli's deleteall: it fails if a child is created
    /// meanwhile. Znodes that go by themselves, such as those of a lock, are not counted.
    /// </summary>
    public static async Task<int> DeleteSubtreeAsync(this ApiClient api, string path, CancellationToken stop)
    {
        int count = 0;
        foreach (string each in (await api.ListSubtreeAsync(path, stop)).Reverse())
        {
            if (await api.SendIfExistsAsync(ZNodeApi.Remove(each).ToRequest(), stop))
            {
                count++;
            }
        }
        return count;
    }

    /// <summary>Lists the names of a znode's children, or returns null if it does not exist.</summary>
    internal static async Task<IReadOnlyList<string>?> FindChildrenAsync(this ApiClient api, string path, CancellationToken stop) =>
        (await api.FindAsync(ZNodeApi.ChildNames(path), stop))?.Children;
}
