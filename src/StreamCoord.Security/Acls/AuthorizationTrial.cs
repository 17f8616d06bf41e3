using System.Text.Json;
using StreamCoord.Figures;
using StreamCoord.Problems;

namespace StreamCoord.Security;

/// <summary>Lets denied requests pass, and remembers them, so that ACLs can be completed before they apply. Thread-safe.</summary>
public sealed class AuthorizationTrial(TimeProvider time)
{
    private const int RequestsMax = 1_000;
    private const int NameCharsMax = 1_000;

    // Guards the fields below. A connection has the operation Unknown, and its protocol as the name.
    private readonly Lock _lock = new();
    private readonly Dictionary<AccessRequest, (IReadOnlySet<string>? Roles, long SeenAt)> _seen = [];
    private bool _isCut;

    /// <summary>Decides a check that the ACLs have failed.</summary>
    /// <param name="requester">The client.</param>
    /// <param name="operation">The operation.</param>
    /// <param name="type">The resource's type.</param>
    /// <param name="name">The resource's name.</param>
    /// <param name="isAsked">False if the check only filters a list. An ACL for that would allow more than the client uses.</param>
    public bool Tolerates(in Requester requester, AclOperation operation, AclResourceType type, string name, bool isAsked)
    {
        // The check for the one topic follows, which suggests the narrower ACL.
        if ((type, operation) is (AclResourceType.Cluster, AclOperation.Create))
        {
            return false;
        }
        if (isAsked)
        {
            Note(new(Principal.TryParse(requester.Principal)!, requester.Host, operation, type, name), requester.Claimed);
        }
        // An ACL or a user that anyone could add now would still apply once the cluster is secured.
        return !Authorizer.IsAdministration(operation, type);
    }

    /// <summary>Notes a client that lacks a login or TLS on a port that will require them.</summary>
    public void NoteConnection(Principal user, string host, string protocol, bool isEncrypted)
    {
        if (user == Principal.Anonymous || !isEncrypted)
        {
            Note(new(user, host, AclOperation.Unknown, AclResourceType.Unknown, protocol), roles: null);
        }
    }

    /// <summary>Lists the requests that would still be denied, and forgets the others.</summary>
    public (IReadOnlyList<ToleratedRequest> Requests, bool IsCut) List(AclSet acls, AuthorizationOptions options)
    {
        lock (_lock)
        {
            List<ToleratedRequest> denied = [];
            foreach ((AccessRequest request, (IReadOnlySet<string>? roles, long seenAt)) in _seen)
            {
                if (Describe(request with { ClaimedRoles = roles }, acls, options) is var (reason, command))
                {
                    denied.Add(
                        new(request.Principal.Name, request.Host, reason, command, (long)time.GetElapsedTime(seenAt).TotalMilliseconds)
                    );
                }
                else
                {
                    _seen.Remove(request);
                }
            }
            _isCut &= _seen.Count == RequestsMax;
            return (denied, _isCut);
        }
    }

    private static (string Reason, string? Command)? Describe(AccessRequest request, AclSet acls, AuthorizationOptions options)
    {
        if (request.Operation == AclOperation.Unknown)
        {
            return (
                request.Principal == Principal.Anonymous
                    ? $"A client uses {request.Name} without a valid login."
                    : $"{request.Principal} uses {request.Name} without TLS.",
                null
            );
        }
        Requester requester = acls.RequesterOf($"{request.Principal}", request.Host, request.ClaimedRoles);
        if (Authorizer.Allows(acls, options, requester, request.Operation, request.Type, request.Name))
        {
            return null;
        }
        // A client chooses the name, and an ACL for * would allow it every resource.
        bool hasCommand =
            request.Principal != Principal.Anonymous
            && request.Principal != Principal.Everybody
            && request.Name is not ("" or AclPattern.Wildcard)
            && !$"{request.Principal}{request.Name}".Any(char.IsControl)
            && !acls.Find(request.Type, request.Name).Any(rules => rules.Denies(requester, request.Operation));
        return (request.Explain(acls, options), hasCommand ? CommandFor(request) : null);
    }

    private static string CommandFor(AccessRequest request)
    {
        string flag = request.Type == AclResourceType.User ? "tokens-of" : JsonNamingPolicy.KebabCaseLower.ConvertName($"{request.Type}");
        string value = request.Type == AclResourceType.Cluster ? "" : $"={ProblemKind.Escape(request.Name)}";
        string operation = JsonNamingPolicy.SnakeCaseLower.ConvertName($"{request.Operation}");
        return $"acls add --principal={ProblemKind.Escape($"{request.Principal}")} --operation={operation} --{flag}{value}";
    }

    private void Note(AccessRequest request, IReadOnlySet<string>? roles)
    {
        request = request with { Name = request.Name[..Math.Min(request.Name.Length, NameCharsMax)] };
        lock (_lock)
        {
            if (_seen.Count < RequestsMax || _seen.ContainsKey(request))
            {
                _seen[request] = (roles, time.GetTimestamp());
            }
            else
            {
                _isCut = true;
            }
        }
    }
}
