namespace StreamCoord.Gateway.Http;

/// <summary>Applies the ACLs of znodes to a backup, which has them all.</summary>
internal interface IPrivateZNodes
{
    /// <summary>Throws unless the caller may read every znode of applications up to a transaction.</summary>
    Task RequireReadableAsync(HttpContext context, Zxid zxid);
}
