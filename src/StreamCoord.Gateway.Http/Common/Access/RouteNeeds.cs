using StreamCoord.Security;

namespace StreamCoord.Gateway.Http;

/// <summary>Endpoint metadata: the permission required on the cluster. Immutable.</summary>
internal sealed record ClusterNeeds(AclOperation Operation);

/// <summary>Endpoint metadata: the permission required on the topic in the path. Immutable.</summary>
internal sealed record TopicNeeds(AclOperation Operation);

/// <summary>Endpoint metadata: the permission required on the group in the path. Immutable.</summary>
internal sealed record GroupNeeds(AclOperation Operation);

/// <summary>Marks a route that needs the caller identified, because it checks rights itself.</summary>
internal sealed record CallerNeeded;

/// <summary>Marks a route that a super user needs while the znodes, and so the ACLs and the stored users, cannot be loaded.</summary>
internal sealed record WorksWithoutAcls;

/// <summary>Marks a route that is allowed in read-only mode although its method is not GET.</summary>
internal sealed record ChangesNothing;
