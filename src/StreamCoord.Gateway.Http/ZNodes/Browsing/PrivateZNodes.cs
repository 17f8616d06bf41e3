using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <inheritdoc cref="IPrivateZNodes"/>
internal sealed class PrivateZNodes(ZNodeRequests requests, ITreeInspector? tree = null) : IPrivateZNodes
{
    public async Task RequireReadableAsync(HttpContext context, Zxid zxid)
    {
        if (tree is null)
        {
            return;
        }
        ZNodeCaller caller = await requests.CallerAsync(context);
        await requests.WaitAppliedAsync(zxid, context.RequestAborted);
        if (await tree.FindPrivateAsync(caller, context.RequestAborted) is { } path)
        {
            string which = tree.MaySee(caller, path) ? path : "one";
            throw new RequestException(
                GatewayErrors.Of(
                    ErrorCode.ClusterAuthorizationFailed,
                    $"A backup has all znodes and their history, but an ACL keeps {which} from the caller. "
                        + "Log in with --user, or Basic authentication, as a digest user who may read them all, or as the super user of "
                        + "ZooKeeper:SuperDigest. The silos can also write backups themselves, to Backup:Target."
                )
            );
        }
    }
}
