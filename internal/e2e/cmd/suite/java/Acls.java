package suite;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsRequest;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.server.authorizer.AclCreateResult;
import org.apache.kafka.server.authorizer.AclDeleteResult;
import org.apache.kafka.server.authorizer.Authorizer;
import scala.Option;

/** The part of a node's authorizer that tests use to read and change ACLs. */
final class Acls {
    private Acls() { }

    static Option<Plugin<Authorizer>> plugin(Node node) {
        if (!Logins.hasAuthorizer(node)) {
            return Option.empty();
        }
        Authorizer authorizer = Hollow.of(Authorizer.class, Map.of(
            "acls", args -> node.image.read().acls().acls().values().stream().map(StandardAcl::toBinding)
                .filter(((AclBindingFilter) args[0])::matches).toList(),
            "createAcls", args -> create(node, (List<?>) args[1]),
            "deleteAcls", args -> delete(node, (List<?>) args[1])));
        return Option.apply(Plugin.wrapInstance(authorizer, null, "authorizer.class.name"));
    }

    private static List<?> create(Node node, List<?> acls) throws IOException {
        var creations = acls.stream().map(acl -> CreateAclsRequest.aclCreation((AclBinding) acl)).toList();
        change(node, new CreateAclsRequest.Builder(new CreateAclsRequestData().setCreations(creations)).build());
        return acls.stream().map(acl -> CompletableFuture.completedFuture(AclCreateResult.SUCCESS)).toList();
    }

    private static List<?> delete(Node node, List<?> filters) throws IOException {
        var all = filters.stream().map(filter -> DeleteAclsRequest.deleteAclsFilter((AclBindingFilter) filter))
            .toList();
        var before = node.image.read().acls().acls().values();
        change(node, new DeleteAclsRequest.Builder(new DeleteAclsRequestData().setFilters(all)).build());
        return filters.stream().map(filter -> before.stream().map(StandardAcl::toBinding)
                .filter(((AclBindingFilter) filter)::matches).map(AclDeleteResult.AclBindingDeleteResult::new).toList())
            .map(gone -> CompletableFuture.completedFuture(new AclDeleteResult(gone))).toList();
    }

    private static void change(Node controller, AbstractRequest request) throws IOException {
        try (var socket = Logins.connect(controller.ownControllerPort, Logins.USER)) {
            Logins.ask(socket, request);
        }
    }
}
