using System.Collections.Concurrent;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Coordination;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Cli.Apply;

/// <summary>Writes the znodes of one run, including its inventories. Thread-safe.</summary>
internal sealed class ZNodeWriter(Invocation call)
{
    // A parent can be needed before its own step, such as for an inventory. That step then fills the znode instead of creating it.
    private readonly ConcurrentDictionary<string, Lazy<Task<bool>>> _isNewParent = new();

    private readonly Lazy<Task<ServiceRoot>> _root = new(async () =>
        ServiceRoot.FromPointer((await call.FindAsync(ZNodeApi.Read(ServiceRoot.PointerPath)))?.DataBase64)
    );

    /// <summary>Returns why a file cannot have this znode, or null. Writing a service znode could delete a topic.</summary>
    public async Task<string?> CheckAsync(string path) =>
        ServiceZNodes.ToTablePath(path, await _root.Value) is { } inTable && ServiceZNodes.Find(inTable) is not null
            ? $"{path} belongs to the service. Choose another path."
            : null;

    /// <summary>Whether a path has only the service's znodes below it, which a caller may not be allowed to list.</summary>
    public async Task<bool> IsConfidentialAsync(string path) => await _root.Value is var root && ServiceZNodes.IsConfidential(path, root);

    /// <summary>Creates a znode and its missing parents.</summary>
    public async Task<Stat> CreateAsync(string path, byte[]? data, IReadOnlyList<string>? acl)
    {
        foreach (string parent in ZNodePath.AncestorsOf(path).Where(each => each is not ("" or "/")).OrderBy(each => each.Length))
        {
            await _isNewParent.GetOrAdd(parent, key => new(() => EnsureAsync(key))).Value;
        }
        if (!_isNewParent.TryGetValue(path, out Lazy<Task<bool>>? isNew) || !await isNew.Value)
        {
            return await WriteAsync(new("create", path, data, Acl: acl));
        }
        Stat stat = await SetAsync(path, data, version: 0);
        await (acl is null ? Task.CompletedTask : SetAclAsync(path, acl, version: 0));
        return stat;
    }

    public Task<Stat> SetAsync(string path, byte[]? data, int version) => WriteAsync(new("set", path, data, version));

    public async Task SetAclAsync(string path, IReadOnlyList<string> acl, int version)
    {
        using HttpRequestMessage request = ZNodeApi.SetAcl(path, string.Join(',', acl)).ToRequest();
        request.Headers.IfMatch.ParseAdd($"\"{version}\"");
        await call.Gateway.SendAsync(request, call.Stop);
    }

    public Task DeleteAsync(string path, int version) => WriteAsync(new("delete", path, Version: version));

    // Returns true if this call has created the znode.
    private async Task<bool> EnsureAsync(string path)
    {
        if (await call.FindAsync(ZNodeApi.Stat(path)) is not null)
        {
            return false;
        }
        await WriteAsync(new("create", path));
        return true;
    }

    private async Task<Stat> WriteAsync(MultiOp operation) =>
        (await call.SendAsync(ZNodeApi.Multi(), ApiClient.Json(new MultiOps([operation])))).Results[^1].Stat!;
}
