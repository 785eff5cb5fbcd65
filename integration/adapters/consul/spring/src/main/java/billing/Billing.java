package billing;

import java.net.URI;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cloud.client.loadbalancer.DeferringLoadBalancerInterceptor;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

/** A service with the defaults of Spring Cloud Consul. The test passes all settings as arguments. */
@SpringBootApplication
@RestController
public class Billing {
  private final RestClient client;

  /** The interceptor is the one that {@code @LoadBalanced} adds. */
  Billing(RestClient.Builder builder, DeferringLoadBalancerInterceptor loadBalancer) {
    client = builder.requestInterceptor(loadBalancer).build();
  }

  static void main(String[] args) {
    SpringApplication.run(Billing.class, args);
  }

  @GetMapping("/invoices")
  String invoices() {
    return "paid";
  }

  /** Calls a URL whose host is the name of a service. Responds with the body, or with the cause of the failure. */
  @GetMapping("/call")
  String call(@RequestParam URI url) {
    try {
      return client.post().uri(url).body("tea").retrieve().body(String.class);
    } catch (RuntimeException failure) {
      return "failed: " + NestedExceptionUtils.getMostSpecificCause(failure);
    }
  }
}
