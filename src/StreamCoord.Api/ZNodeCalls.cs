namespace StreamCoord.Api;

/// <summary>The work on znodes that takes several requests.</summary>
public static class ZNodeCalls
{
    /// <summary>The route of a znode, given its absolute path.</summary>
    public static string RouteOf(string path) => ZNodeApi.Read(path).Url;

    /// <summary>Lists the names of a znode's children.</summary>
    public static async Task<IReadOnlyList<string>> ListChildrenAsync(this ApiClient api, string path, CancellationToken stop) =>
        [.. (await api.SendAsync(ZNodeApi.ChildNames(path), stop))["children"]!.AsArray().GetValues<string>()];

    /// <summary>Lists a path and all below it, parents first.</summary>
    public static async Task<IReadOnlyList<string>> ListSubtreeAsync(this ApiClient api, string path, CancellationToken stop)
    {
        List<string> paths = [path];
        foreach (string name in await api.ListChildrenAsync(path, stop))
        {
            paths.AddRange(await api.ListSubtreeAsync($"{path.TrimEnd('/')}/{name}", stop));
        }
        return paths;
    }

    /// <summary>Deletes a znode and all below it, and returns their number. Not atomic, like zkCli's deleteall.</summary>
    public static async Task<int> DeleteSubtreeAsync(this ApiClient api, string path, CancellationToken stop)
    {
        IReadOnlyList<string> paths = await api.ListSubtreeAsync(path, stop);
        foreach (string each in paths.Reverse())
        {
            await api.SendAsync(ZNodeApi.Remove(each), stop);
        }
        return paths.Count;
    }
}
